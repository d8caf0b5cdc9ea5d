package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import dev.marmot.sqlite.schema.TableSchema.UniqueIndex;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The triggers that find the rows which a REPLACE could displace, for which SQLite fires no delete
 * trigger. Before a write they log the key of each colliding row as a <em>possible delete</em>.
 * Pure.
 *
 * <p>Every connection of the application parses these texts, so they are as few and as short as
 * possible: one for inserts, one for updates of the indexed columns, and one for all updates if an
 * index has an expression, a condition or a generated column.
 *
 * <p>A possible delete counts only if the row is gone, because a statement that did nothing must
 * not send its row over newer writes of other nodes.
 */
final class ProbeSql {
  private static final String ROW = "__marmot_row";
  private static final List<String> ROWID_NAMES = List.of("rowid", "oid", "_rowid_");

  private final TableSchema table;
  private final String quotedTable;
  private final List<KeyPart> key;

  /** A query over a table called "new" or "old" would take NEW and OLD for that table. */
  private final boolean hidesRow;

  /**
   * One trigger.
   *
   * @param suffix of its name
   */
  record Probe(String suffix, String event, List<String> body) {}

  private ProbeSql(TableSchema table) {
    this.table = table;
    this.quotedTable = Sql.quote(table.name());
    this.key = KeyPart.of(table);
    this.hidesRow = Set.of("new", "old").contains(Sql.fold(table.name()));
  }

  /** None if only the key of the table is unique. */
  static List<Probe> of(TableSchema table) {
    return new ProbeSql(table).probes();
  }

  private List<Probe> probes() {
    List<String> inserts = new ArrayList<>();
    List<String> columnUpdates = new ArrayList<>();
    List<String> allUpdates = new ArrayList<>();
    Set<String> columns = new LinkedHashSet<>();
    for (UniqueIndex index : table.uniqueIndexes()) {
      inserts.add(probe(index, false));
      if (isPlain(index)) {
        columnUpdates.add(probe(index, true));
        index.terms().forEach(term -> columns.add(Sql.quote(term.sql())));
      } else {
        allUpdates.add(probe(index, true));
      }
    }
    if (table.keyKind() == KeyKind.DECLARED && table.rowidName().isPresent()) {
      // An explicit rowid displaces too where the rowid is not the key.
      String rowid = Sql.rowid(table.rowidName().get());
      String collides = rowid + "=" + row("NEW.", rowid);
      inserts.add(log(collides, List.of(rowid), List.of()));
      columnUpdates.add(log(collides + " AND " + isAnother(), List.of(rowid), keyColumns()));
      columns.addAll(ROWID_NAMES);
    }
    return Stream.of(
            new Probe("qi", "BEFORE INSERT", inserts),
            new Probe("qu", "BEFORE UPDATE OF " + String.join(",", columns), columnUpdates),
            new Probe("qa", "BEFORE UPDATE", allUpdates))
        .filter(probe -> !probe.body().isEmpty())
        .toList();
  }

  /** Otherwise the change of another column can make rows collide. */
  private boolean isPlain(UniqueIndex index) {
    return index.where().isEmpty()
        && index.terms().stream().allMatch(term -> !term.expression() && stored(term.sql()));
  }

  private boolean stored(String column) {
    return table.columns().contains(column)
        || table.key().stream().anyMatch(k -> k.name().equals(column));
  }

  /** The columns of a UNIQUE constraint, unlike those of an index, can never be dropped. */
  private String probe(UniqueIndex index, boolean update) {
    String collides =
        index.terms().stream().map(t -> equalsNew(t, index)).collect(Collectors.joining(" AND "))
            + index.where().map(where -> " AND (" + where + ")").orElse("")
            + (update ? " AND " + isAnother() : "");
    List<String> given = inputs(index);
    List<String> old = update ? keyColumns() : List.of();
    if (index.isConstraint() || given.isEmpty()) {
      return log(collides, given, old);
    }
    return logFound(
        DroppableColumns.around(keyLookups(collides, given, old), given, quotedTable, index));
  }

  private static List<String> inputs(UniqueIndex index) {
    return Stream.concat(
            index.columns().stream(), index.computed().stream().map(UniqueIndex.Computed::name))
        .map(Sql::quote)
        .toList();
  }

  private String equalsNew(UniqueIndex.Term term, UniqueIndex index) {
    if (!term.expression()) {
      String column = Sql.quote(term.sql());
      String collate = term.isImplied() ? "" : " COLLATE " + term.collation();
      return column + collate + "=" + row("NEW.", column);
    }
    // The same text over the new row's values; on its left side the planner sees the index's term.
    // The expression may fail for rows that the condition of a partial index leaves out.
    String newRow =
        inputs(index).stream()
            .map(column -> row("NEW.", column) + " AS " + column)
            .collect(Collectors.joining(","));
    return "((%s) COLLATE %s)=(SELECT (%s) FROM (SELECT %s) AS %s%s)"
        .formatted(
            term.sql(),
            term.collation(),
            term.sql(),
            newRow.isEmpty() ? "1" : newRow,
            quotedTable,
            index.where().map(where -> " WHERE (" + where + ")").orElse(""));
  }

  private String log(String condition, List<String> given, List<String> old) {
    return hidesRow
        ? logFound(keyLookups(condition, given, old))
        : "%s,%s FROM %s WHERE %s"
            .formatted(insertion(), String.join(",", keyColumns()), quotedTable, condition);
  }

  /** Logs the key whose columns the expressions give, unless they find no row. */
  private String logFound(List<String> lookups) {
    String rest =
        lookups.stream().skip(1).map(lookup -> "," + lookup).collect(Collectors.joining());
    return "%s,%s AS __marmot_k%s WHERE __marmot_k NOT NULL"
        .formatted(insertion(), lookups.get(0), rest);
  }

  /** The start of a statement that logs a possible delete; the key follows. */
  private String insertion() {
    return "INSERT INTO %s(mark,time,tbl%s) SELECT %s,%s,%d"
        .formatted(
            HookSql.LOG,
            KeyPart.logColumns(key),
            HookSql.MARK,
            HookSql.TIME,
            HookSql.POSSIBLE + table.id());
  }

  private List<String> keyLookups(String condition, List<String> given, List<String> old) {
    return key.stream().map(part -> lookup(part.sql(), condition, given, old)).toList();
  }

  /** A scalar query. Where the table hides the trigger's row, an enclosing query has its values. */
  private String lookup(String result, String condition, List<String> given, List<String> old) {
    String query = "(SELECT %s FROM %s WHERE %s)".formatted(result, quotedTable, condition);
    if (!hidesRow) {
      return query;
    }
    String values =
        Stream.concat(
                given.stream().map(column -> hidden("NEW.", column)),
                old.stream().map(column -> hidden("OLD.", column)))
            .distinct()
            .collect(Collectors.joining(","));
    return "(SELECT %s FROM (SELECT %s) AS %s)"
        .formatted(query, values.isEmpty() ? "1" : values, ROW);
  }

  private static String hidden(String row, String column) {
    return row + column + " AS " + hiddenName(row, column);
  }

  private static String hiddenName(String row, String column) {
    String plain = column.startsWith("\"") ? column.substring(1, column.length() - 1) : column;
    return "\"" + ROW + "_" + row + plain + "\"";
  }

  /** A value of the trigger's row, in a query over the table. */
  private String row(String row, String column) {
    return hidesRow ? ROW + "." + hiddenName(row, column) : row + column;
  }

  /** The stored row is not the one that is updated. */
  private String isAnother() {
    String any =
        key.stream()
            .map(part -> part.sql() + part.collate() + " IS NOT " + row("OLD.", part.sql()))
            .collect(Collectors.joining(" OR "));
    return key.size() == 1 ? any : "(" + any + ")";
  }

  private List<String> keyColumns() {
    return key.stream().map(KeyPart::sql).toList();
  }
}
