package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.CastQuery.Parameters;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.TableText;
import dev.marmot.sqlite.migration.apply.RowsWithoutRoom.Claim;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Copies the rows of one table into another: columns by identity, with their fill where they are
 * missing or NULL is not allowed any more, rowids as they are. Confined to the applier's thread.
 */
final class RowCopy {
  private final Connection connection;
  private final MigratedTable from;
  private final String place;
  private final List<SqliteValue> fills = new ArrayList<>();
  private final List<Value> sources = new ArrayList<>();

  /** The statement between its conflict clause and its SELECT. */
  private final String insert;

  /** What finds a row of the old table: the rowid, or the key. */
  private final List<String> identity;

  /**
   * Both tables are in the file, {@code to} without rows.
   *
   * @param from as everybody knows it
   * @param place what it is called now
   */
  RowCopy(Connection connection, MigratedTable from, String place, MigratedTable to)
      throws SQLException {
    this.connection = connection;
    this.from = from;
    this.place = Sql.quote(place);
    List<String> targets = new ArrayList<>();
    Optional<String> rowid = rowidName(TableText.parse(from.sql()));
    Optional<String> newRowid = rowidName(TableText.parse(to.sql()));
    boolean keyIsRowid = keyIsRowid(connection, to);
    Set<String> notNull = notNull(connection, to);
    if (rowid.isPresent() && newRowid.isPresent() && !keyIsRowid) {
      targets.add(newRowid.get());
      sources.add(parameters -> rowid.get());
    }
    for (MigratedColumn column : to.columns()) {
      targets.add(Sql.quote(column.name()));
      String value = from.column(column.id()).map(old -> Sql.quote(old.name())).orElse("");
      if (keyIsRowid && to.key().contains(column.id()) && rowid.isPresent()) {
        // Where there is no key yet, SQLite would choose others on other nodes.
        String key = value.isEmpty() ? rowid.get() : ifNull(value, rowid.get());
        sources.add(parameters -> key);
      } else if (value.isEmpty() || notNull.contains(column.name())) {
        fills.add(column.fill());
        int parameter = fills.size();
        sources.add(p -> value.isEmpty() ? p.at(parameter) : ifNull(value, p.at(parameter)));
      } else {
        sources.add(parameters -> value);
      }
    }
    insert = " INTO %s(%s)".formatted(Sql.quote(to.name()), String.join(",", targets));
    identity = rowid.map(List::of).orElseGet(() -> key(from));
  }

  private static String ifNull(String value, String otherwise) {
    return "ifnull(" + value + "," + otherwise + ")";
  }

  private static Set<String> notNull(Connection connection, MigratedTable table)
      throws SQLException {
    Set<String> names = new HashSet<>();
    try (Query query =
        new Query(
            connection, "SELECT name FROM pragma_table_xinfo(?1,'main') WHERE \"notnull\"<>0")) {
      query.bind(1, table.name()).forEach(row -> names.add(row.text(0)));
    }
    return names;
  }

  /** A name of the rowid that no column hides; none WITHOUT ROWID. */
  static Optional<String> rowidName(TableText text) {
    return text.options().stream().anyMatch(token -> token.is("WITHOUT"))
        ? Optional.empty()
        : Stream.of("rowid", "_rowid_", "oid")
            .filter(name -> text.columns().stream().noneMatch(c -> c.is(name)))
            .findFirst();
  }

  /** Whether a column of the table is the rowid under another name. */
  private static boolean keyIsRowid(Connection connection, MigratedTable table)
      throws SQLException {
    try (Query query =
        new Query(
            connection,
            "SELECT (SELECT count(*) FROM pragma_table_xinfo(?1,'main') WHERE pk>0)=1 AND NOT"
                + " EXISTS(SELECT 1 FROM pragma_index_list(?1,'main') WHERE origin='pk')")) {
      return query.bind(1, table.name()).number(0) != 0;
    }
  }

  private static List<String> key(MigratedTable table) {
    return table.key().stream()
        .map(id -> Sql.quote(table.column(id).orElseThrow().name()))
        .toList();
  }

  /** All at once, or none. Returns whether all fit. */
  boolean all() throws SQLException {
    try (CastQuery copy = new CastQuery(connection, this::copy)) {
      Query prepared = copy.bind(fills); // what fails after this, fails because of a row's values
      try {
        prepared.update();
        return true;
      } catch (SQLException e) {
        if (!SqliteError.refusesRow(e)) {
          throw e;
        }
        return false;
      }
    }
  }

  /** Those that meet a condition, which names the columns of the old table. */
  void where(String condition) throws SQLException {
    try (CastQuery copy = new CastQuery(connection, p -> copy(p) + " WHERE " + condition)) {
      copy.bind(fills).update();
    }
  }

  /**
   * The next ones, in the order of what finds them.
   *
   * @param after what finds the last one before them; empty at the beginning
   * @return what finds the last of them; empty when none is left
   */
  Optional<List<SqliteValue>> next(List<SqliteValue> after, int count) throws SQLException {
    String names = String.join(",", identity);
    List<List<SqliteValue>> last = new ArrayList<>();
    try (CastQuery find =
        new CastQuery(
            connection,
            p ->
                "SELECT %1$s FROM %2$s%3$s ORDER BY %1$s LIMIT 1 OFFSET %4$d"
                    .formatted(names, place, between(p, 0, after, List.of()), count - 1))) {
      find.bind(after).forEach(row -> last.add(row.values(0, identity.size())));
    }
    List<SqliteValue> end = last.isEmpty() ? List.of() : last.get(0);
    try (CastQuery copy =
        new CastQuery(connection, p -> copy(p) + between(p, fills.size(), after, end))) {
      copy.bind(Stream.of(fills, after, end).flatMap(List::stream).toList()).update();
    }
    return last.stream().findFirst();
  }

  /** The condition that a row stands behind one and not behind another; empty for no bound. */
  private String between(
      Parameters parameters, int before, List<SqliteValue> after, List<SqliteValue> end) {
    List<String> bounds = new ArrayList<>();
    String names = "(" + String.join(",", identity) + ")";
    if (!after.isEmpty()) {
      bounds.add(names + ">(" + parameters(parameters, before) + ")");
    }
    if (!end.isEmpty()) {
      bounds.add(names + "<=(" + parameters(parameters, before + after.size()) + ")");
    }
    return bounds.isEmpty() ? "" : " WHERE " + String.join(" AND ", bounds);
  }

  private String parameters(Parameters parameters, int before) {
    return IntStream.range(0, identity.size())
        .mapToObj(i -> parameters.at(before + i + 1))
        .collect(Collectors.joining(","));
  }

  /** ON CONFLICT clauses of the table must not drop or replace rows unnoticed. */
  private String copy(Parameters parameters) {
    return copy("ABORT", parameters);
  }

  private String copy(String onConflict, Parameters parameters) {
    String values =
        sources.stream().map(source -> source.sql(parameters)).collect(Collectors.joining(","));
    return "INSERT OR " + onConflict + insert + " SELECT " + values + " FROM " + place;
  }

  /**
   * One by one, those with the greatest claim first. Remembers the keys of all rows: this is for
   * the rare case in which {@link #all} fails.
   */
  boolean oneByOne(RowsWithoutRoom rows) throws SQLException {
    boolean removed = false;
    String columns =
        from.columns().stream().map(c -> Sql.quote(c.name())).collect(Collectors.joining(","));
    String read = "SELECT " + columns + " FROM " + place;
    try (CastQuery copyOne =
            new CastQuery(connection, p -> copy("IGNORE", p) + where(p, fills.size()));
        CastQuery readOne = new CastQuery(connection, p -> read + where(p, 0))) {
      for (Source source : sources(rows)) {
        Optional<String> refusal =
            copyOne(
                copyOne.bind(Stream.concat(fills.stream(), source.identity().stream()).toList()));
        if (refusal.isPresent()) {
          List<SqliteValue> row = new ArrayList<>();
          readOne
              .bind(source.identity())
              .forEach(found -> row.addAll(found.values(0, from.columns().size())));
          rows.removed(from, source.key(), row, refusal.get());
          removed = true;
        }
      }
    }
    return removed;
  }

  /** A duplicate is skipped without an error, after which the driver would prepare again. */
  private static Optional<String> copyOne(Query copy) throws SQLException {
    try {
      return copy.update() == 1 ? Optional.empty() : Optional.of("a constraint failed");
    } catch (SQLException e) {
      if (!SqliteError.refusesRow(e)) {
        throw e;
      }
      return Optional.of(SqliteError.reason(e));
    }
  }

  /** Finds the row by its index, and no other that only the column's collation calls equal. */
  private String where(Parameters parameters, int before) {
    return IntStream.range(0, identity.size())
        .mapToObj(
            i ->
                "%1$s IS %2$s AND %1$s COLLATE BINARY IS %2$s"
                    .formatted(identity.get(i), parameters.at(before + i + 1)))
        .collect(Collectors.joining(" AND ", " WHERE ", ""));
  }

  private List<Source> sources(RowsWithoutRoom rows) throws SQLException {
    List<String> key = from.rowidKey() ? identity : key(from);
    List<Source> found = new ArrayList<>();
    String columns = String.join(",", Stream.concat(identity.stream(), key.stream()).toList());
    try (Query query = new Query(connection, "SELECT " + columns + " FROM " + place)) {
      query.forEach(
          row -> {
            List<SqliteValue> values = row.values(identity.size(), key.size());
            found.add(new Source(row.values(0, identity.size()), values, rows.claim(from, values)));
          });
    }
    found.sort(Comparator.comparing(Source::claim));
    return found;
  }

  /** A row that is to be copied. */
  private record Source(List<SqliteValue> identity, List<SqliteValue> key, Claim claim) {}

  /** What is copied into a column. */
  private interface Value {
    String sql(Parameters parameters);
  }
}
