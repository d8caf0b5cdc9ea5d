package dev.marmot.sqlite.apply.local;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A TEMP table with the rows of one replicated table as they were when the transaction first wrote
 * them. Each names the key that it has now, or NULL if another row has replaced it. A key that was
 * free has a row, too. Confined to one apply transaction.
 */
final class TouchedRows {
  /** False where the key was free. */
  static final String EXISTED = "__marmot_existed";

  private static final List<String> ROWIDS = List.of("rowid", "oid", "_rowid_");
  private static final List<String> EVENTS =
      List.of("BEFORE DELETE", "BEFORE UPDATE", "AFTER UPDATE", "AFTER INSERT");

  private final Connection connection;
  private final TableSchema table;
  private final String name;
  private final List<String> keys;
  private final List<String> columns;
  private final CastQuery addMove;
  private boolean moves;

  /**
   * Begins to record.
   *
   * @param named the folded names of the columns to keep beside the key; there may be others
   */
  TouchedRows(Connection connection, TableSchema table, Set<String> named) throws SQLException {
    this.connection = connection;
    this.table = table;
    this.name = "__marmot_touched" + table.id();
    this.keys = RowReader.keyNames(table).stream().map(Sql::quote).toList();
    this.columns = columns(connection, table, named);
    this.addMove =
        new CastQuery(
            connection,
            p ->
                "REPLACE INTO %s_move VALUES(%s,%s)"
                    .formatted(
                        name, eachKey(i -> p.at(i + 1)), eachKey(i -> p.at(keys.size() + i + 1))));
    String collated = eachKey(i -> keys.get(i) + collate(i));
    execute(
        "CREATE TEMP TABLE %s AS SELECT 0 AS %s, %s, %s FROM %s WHERE 0"
            .formatted(
                name,
                EXISTED,
                eachKey(i -> keys.get(i) + " AS __marmot_k" + i),
                columns.stream().map(it -> it + " AS " + it).collect(Collectors.joining(",")),
                source()));
    execute("CREATE INDEX temp.%1$s_key ON %1$s(%2$s)".formatted(name, collated));
    execute(
        "CREATE TEMP TABLE %s_move(%s,%s,PRIMARY KEY(%s))"
            .formatted(
                name,
                eachKey(i -> "o" + i + collate(i)),
                eachKey(i -> "n" + i),
                eachKey(i -> "o" + i)));
    for (int i = 0; i < EVENTS.size(); i++) {
      record(i, collated);
    }
  }

  private static List<String> columns(Connection connection, TableSchema table, Set<String> named)
      throws SQLException {
    Set<String> all = new LinkedHashSet<>();
    try (Query query = new Query(connection, "SELECT name FROM pragma_table_xinfo(?1,'main')")) {
      query.bind(1, table.name()).forEach(row -> all.add(Sql.fold(row.text(0))));
    }
    table.rowidName().ifPresent(_ -> all.addAll(ROWIDS));
    all.retainAll(named);
    RowReader.keyNames(table).forEach(it -> all.add(Sql.fold(it)));
    return all.stream().map(Sql::quote).toList();
  }

  /** The conflict clause of the statement that fires it would override an OR IGNORE. */
  private void record(int event, String collated) throws SQLException {
    boolean existed = EVENTS.get(event).startsWith("BEFORE");
    String row = existed ? "OLD." : "NEW.";
    String key = eachKey(i -> row + keys.get(i));
    execute(
        "CREATE TEMP TRIGGER %1$s_%2$d %3$s ON %4$s WHEN NOT EXISTS(SELECT 1 FROM %1$s WHERE (%5$s)=(%6$s)) BEGIN INSERT INTO %1$s VALUES(%7$d,%6$s,%8$s); END"
            .formatted(
                name,
                event,
                EVENTS.get(event),
                source(),
                collated,
                key,
                existed ? 1 : 0,
                columns(row)));
  }

  TableSchema table() {
    return table;
  }

  String name() {
    return name;
  }

  /** The replicated table. */
  String source() {
    return "main." + Sql.quote(table.name());
  }

  /** Quoted. */
  List<String> columns() {
    return columns;
  }

  String columns(String qualifier) {
    return columns.stream().map(it -> qualifier + it).collect(Collectors.joining(","));
  }

  /** The condition that {@code m} is what a row of this table has become. */
  String isSuccessor() {
    return "(%s)=(%s)".formatted(eachKey(i -> "m." + keys.get(i) + collate(i)), present());
  }

  private String present() {
    return eachKey(i -> name + ".__marmot_k" + i);
  }

  /** The condition that a row of this table has been deleted or replaced. */
  String isGone() {
    return "%s AND NOT EXISTS(SELECT 1 FROM %s AS m WHERE %s)"
        .formatted(EXISTED, source(), isSuccessor());
  }

  /** The query for the rows of the replicated table that are new, in the columns of this one. */
  String inserted() {
    String key = eachKey(i -> "m." + keys.get(i) + collate(i));
    return "SELECT %1$s FROM %2$s CROSS JOIN %3$s AS m ON (%4$s)=(%5$s) WHERE (%4$s) NOT IN (SELECT %6$s FROM %2$s WHERE %7$s AND __marmot_k0 NOT NULL)"
        .formatted(
            columns("m."),
            name,
            source(),
            key,
            eachKey(i -> name + "." + keys.get(i)),
            present(),
            EXISTED);
  }

  /**
   * The row under a key has left it. That counts from the next {@link #applyMoves} on.
   *
   * @param to empty if the row is gone
   */
  void left(List<SqliteValue> from, List<SqliteValue> to) throws SQLException {
    List<SqliteValue> next =
        to.size() == from.size() ? to : Collections.nCopies(from.size(), SqliteValue.Null.NULL);
    addMove.bind(Stream.concat(from.stream(), next.stream()).toList()).update();
    moves = true;
  }

  /** All at once, since rows may have exchanged their keys. */
  void applyMoves() throws SQLException {
    if (moves) {
      // A row that another one with the same values has replaced was not written.
      String key = eachKey(i -> "m." + keys.get(i) + collate(i));
      execute(
          "INSERT INTO %1$s SELECT 1,%2$s,%3$s FROM %1$s_move CROSS JOIN %4$s AS m ON (%2$s)=(%5$s) WHERE NOT EXISTS(SELECT 1 FROM %1$s WHERE (%6$s)=(%2$s))"
              .formatted(
                  name,
                  key,
                  columns("m."),
                  source(),
                  eachKey(i -> name + "_move.o" + i),
                  eachKey(i -> name + "." + keys.get(i) + collate(i))));
      execute(
          "UPDATE %1$s SET (%2$s)=(%3$s) FROM %1$s_move WHERE (%4$s)=(%5$s)"
              .formatted(
                  name,
                  eachKey(i -> "__marmot_k" + i),
                  eachKey(i -> "n" + i),
                  eachKey(i -> "o" + i),
                  eachKey(i -> "+" + name + ".__marmot_k" + i)));
      execute("DELETE FROM " + name + "_move");
      moves = false;
    }
  }

  /** Forgets the rows that are out of their table, but are not deleted. */
  void forgetGone(LocalFollower.Waits waits) throws SQLException {
    List<List<SqliteValue>> found = new ArrayList<>();
    try (Query gone =
            new Query(
                connection,
                "SELECT %s FROM %s WHERE __marmot_k0 NOT NULL AND %s"
                    .formatted(present(), name, isGone()));
        CastQuery forget =
            new CastQuery(
                connection,
                p ->
                    "DELETE FROM %s WHERE (%s)=(%s)"
                        .formatted(name, present(), eachKey(i -> p.at(i + 1))))) {
      gone.forEach(
          row -> {
            List<SqliteValue> key = row.values(0, keys.size());
            if (waits.test(table, key)) {
              found.add(key);
            }
          });
      for (List<SqliteValue> key : found) {
        forget.bind(key).update();
      }
    }
  }

  /** Call before the commit. A rollback does the same. */
  void drop() throws SQLException {
    addMove.close();
    for (int i = 0; i < EVENTS.size(); i++) {
      execute("DROP TRIGGER temp.%s_%d".formatted(name, i));
    }
    execute("DROP TABLE temp." + name);
    execute("DROP TABLE temp." + name + "_move");
  }

  private String collate(int key) {
    return table.key().isEmpty() ? "" : " COLLATE " + Sql.quote(table.key().get(key).collation());
  }

  private String eachKey(IntFunction<String> term) {
    return IntStream.range(0, keys.size()).mapToObj(term).collect(Collectors.joining(","));
  }

  private void execute(String sql) throws SQLException {
    Statements.execute(connection, sql);
  }
}
