package dev.marmot.sqlite.file.search;

import dev.marmot.proto.v1.IndexState.Origin;
import dev.marmot.proto.v1.ShadowRow;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.schema.IndexDeclaration.Family;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TriggerSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A search index in a database of a connection, which is in a transaction.
 *
 * @param database {@code main}, or {@code temp} for a trial
 */
record StoredIndex(Connection connection, String database, SearchIndex index) {
  private static final String ROWS = "__marmot__rows";

  String table() {
    return database + "." + Sql.quote(index.name());
  }

  Family family() {
    return index.declaration().family();
  }

  ShadowTables shadows() {
    return new ShadowTables(this);
  }

  /** Replaces its content with what the rows give. */
  void derive(Origin way) throws SQLException {
    if (way == Origin.REBUILD) {
      command("rebuild");
      return;
    }
    clear();
    for (Map.Entry<MigratedTable, List<String>> source : index.insertTriggers().entrySet()) {
      runTriggers(source.getKey(), source.getValue());
    }
  }

  void clear() throws SQLException {
    if (index.declaration().ownsContent()) {
      Statements.execute(connection, "DELETE FROM " + table());
    } else if (family() == Family.FTS5) {
      command("delete-all");
    } else {
      shadows().replace(List.of()); // FTS4 has no command for it
    }
  }

  private void command(String command) throws SQLException {
    Statements.execute(
        connection,
        "INSERT INTO %s(%s) VALUES('%s')".formatted(table(), Sql.quote(index.name()), command));
  }

  /** Inserts all rows into a view that has copies of the triggers, so the table is only read. */
  private void runTriggers(MigratedTable source, List<String> triggers) throws SQLException {
    Set<String> names = new TreeSet<>();
    if (SearchIndex.hasRowid(source)) {
      names.addAll(List.of("rowid", "_rowid_", "oid"));
    }
    Set<String> words = SearchIndex.words(String.join("\n", triggers));
    columns("main", source.name()).stream()
        .map(Sql::fold)
        .filter(words::contains)
        .forEach(names::add);
    String select =
        Stream.concat(
                Stream.of("NULL"),
                names.stream().map(name -> "t.%1$s AS %1$s".formatted(Sql.quote(name))))
            .collect(
                Collectors.joining(
                    ",", "SELECT ", " FROM main." + Sql.quote(source.name()) + " t"));
    Statements.execute(connection, "CREATE TEMP VIEW " + ROWS + " AS " + select);
    for (int i = 0; i < triggers.size(); i++) {
      Statements.execute(
          connection, TriggerSql.insteadOfInsert(triggers.get(i), ROWS + i, ROWS, index.name()));
    }
    Statements.execute(connection, "INSERT INTO temp." + ROWS + " " + select + " NOT INDEXED");
    Statements.execute(connection, "DROP VIEW temp." + ROWS);
  }

  /** Of a table, generated ones included. */
  List<String> columns(String in, String table) throws SQLException {
    List<String> columns = new ArrayList<>();
    try (Query query =
        new Query(connection, "SELECT name FROM pragma_table_xinfo(?1,?2) WHERE hidden<>1")) {
      query.bind(1, table).bind(2, in).forEach(row -> columns.add(row.text(0)));
    }
    return columns;
  }

  /** The options that commands have set, such as {@code rank}. */
  List<ShadowRow> settings() throws SQLException {
    List<ShadowRow> settings = new ArrayList<>();
    if (family() == Family.FTS5) {
      String sql = "SELECT k,v FROM " + shadows().name("config") + " WHERE k<>'version'";
      try (Query query = new Query(connection, sql)) {
        query.forEach(row -> settings.add(ShadowTables.encode(row.values(0, 2))));
      }
    }
    return settings;
  }

  void configure(List<ShadowRow> settings) throws SQLException {
    List<ShadowRow> present = settings();
    String insert = "INSERT INTO %s(%s,rank)".formatted(table(), Sql.quote(index.name()));
    try (CastQuery set =
        new CastQuery(connection, p -> insert + " VALUES(" + p.at(1) + "," + p.at(2) + ")")) {
      for (ShadowRow setting : settings) {
        if (!present.contains(setting)) {
          set.bind(ShadowTables.decode(setting, 2)).update();
        }
      }
    }
  }
}
