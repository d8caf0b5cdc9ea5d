package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SchemaEdit;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.TableText;
import dev.marmot.sqlite.schema.SchemaText;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The rows of {@code sqlite_schema}, read and written as they are. Confined to the applier's
 * thread.
 *
 * <p>Writing them changes names and texts in no time, however large the tables, and to the letter.
 * SQLite then parses the schema again; where it does not understand it, that is an error, and the
 * transaction is to be rolled back (sqlite.org/pragma.html#pragma_writable_schema).
 */
final class SchemaRows {
  private static final String AUTOINDEX = "sqlite_autoindex_";

  private final Connection connection;

  SchemaRows(Connection connection) {
    this.connection = connection;
  }

  /**
   * An object.
   *
   * @param place its rowid
   * @param type table, index, view or trigger
   * @param table the table on which it stands, for a table its own name
   * @param sql empty for the index of a constraint
   */
  record SchemaRow(long place, String type, String name, String table, String sql) {
    SchemaRow with(String newSql) {
      return new SchemaRow(place, type, name, table, newSql);
    }

    /** The index of a constraint, on a table that has another name now. */
    SchemaRow automatic(String newTable) {
      String newName = AUTOINDEX + newTable + name.substring(name.lastIndexOf('_'));
      return new SchemaRow(place, type, newName, newTable, sql);
    }
  }

  /** All objects, in order. */
  List<SchemaRow> read() throws SQLException {
    return read("1");
  }

  /** Those that have a text of the application. */
  List<SchemaText.Row> declared() throws SQLException {
    return SchemaText.of(connection).rows().stream()
        .filter(row -> !row.own() && !row.sql().isEmpty())
        .toList();
  }

  /** Some tables, and all that stands on them. */
  List<SchemaRow> of(Collection<String> tables) throws SQLException {
    return tables.isEmpty()
        ? List.of()
        : read(
            tables.stream()
                .map(Sql::literal)
                .collect(Collectors.joining(",", "tbl_name COLLATE NOCASE IN (", ")")));
  }

  /** The same for the tables whose names begin so. */
  List<SchemaRow> ofPrefixes(String one, String other) throws SQLException {
    return read(
        "tbl_name GLOB %s OR tbl_name GLOB %s"
            .formatted(Sql.literal(one + "*"), Sql.literal(other + "*")));
  }

  private List<SchemaRow> read(String condition) throws SQLException {
    List<SchemaRow> rows = new ArrayList<>();
    try (Query query =
        new Query(
            connection,
            "SELECT rowid,type,name,tbl_name,ifnull(sql,'') FROM main.sqlite_schema"
                + " WHERE %s ORDER BY rowid".formatted(condition))) {
      query.forEach(
          row ->
              rows.add(
                  new SchemaRow(
                      row.number(0), row.text(1), row.text(2), row.text(3), row.text(4))));
    }
    return rows;
  }

  /**
   * Creates a table. SQLite refuses to create a column with a collation that it lacks, but reads
   * such a text and stores rows under it. The text is in place before any index or row is, so
   * whatever needs the collation fails instead of using another one.
   */
  void createTable(String name, String sql) throws SQLException {
    String creatable = TableText.parse(sql).withoutApplicationCollations().sql();
    Statements.execute(connection, creatable);
    if (!creatable.equals(sql)) {
      write(
          of(List.of(name)).stream()
              .filter(row -> row.type().equals("table") && row.name().equals(name))
              .map(row -> row.with(sql))
              .toList());
    }
  }

  /** Renames a table and leaves alone what refers to it. Needs {@code legacy_alter_table}. */
  void renameTable(String name, String newName) throws SQLException {
    // Otherwise SQLite refuses because of any index in the file that it cannot compile.
    Statements.execute(connection, "PRAGMA writable_schema=ON");
    try {
      Statements.execute(
          connection, "ALTER TABLE main." + Sql.quote(name) + " RENAME TO " + Sql.quote(newName));
    } finally {
      Statements.execute(connection, "PRAGMA writable_schema=OFF");
    }
  }

  /** Writes some objects into the places of theirs. */
  void write(List<SchemaRow> rows) throws SQLException {
    if (!Set.copyOf(of(rows.stream().map(SchemaRow::table).toList())).containsAll(rows)) {
      write(rows, Map.of());
    }
  }

  /**
   * Writes some objects, and then gives some other places: SQLite reads a table before what stands
   * on it.
   *
   * @param moves new places by old ones, in the order in which they are free
   */
  void write(List<SchemaRow> rows, Map<Long, Long> moves) throws SQLException {
    SchemaEdit.run(connection, 1, () -> update(rows, moves));
  }

  private void update(List<SchemaRow> rows, Map<Long, Long> moves) throws SQLException {
    try (Query update =
            new Query(
                connection,
                "UPDATE main.sqlite_schema SET name=?2,tbl_name=?3,sql=nullif(?4,'')"
                    + " WHERE rowid=?1");
        Query move =
            new Query(connection, "UPDATE main.sqlite_schema SET rowid=?2 WHERE rowid=?1")) {
      for (SchemaRow row : rows) {
        update.bind(1, row.place()).bind(2, row.name()).bind(3, row.table()).bind(4, row.sql());
        update.update();
      }
      for (Map.Entry<Long, Long> place : moves.entrySet()) {
        move.bind(1, place.getKey()).bind(2, place.getValue()).update();
      }
    }
  }
}
