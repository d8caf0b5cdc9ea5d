package dev.marmot.sqlite.apply.backup;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.apply.backup.DeclaredObjects.Declared;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Extensions;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.TableText;
import dev.marmot.sqlite.file.keys.SequenceTable;
import dev.marmot.sqlite.schema.Autoincrement;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.NullKeys;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Gives a file the schema of a backup, in one transaction on a connection of its own. To a store
 * that has the file open this is an application's migration, which it replicates like any other.
 * Tables that are created get the backup's rows; other tables keep theirs. Confined to one call.
 */
public final class SchemaRestore {
  private static final Duration LOCK_WAIT = Duration.ofMillis(250);

  private final Connection connection;
  private final DatabaseSchema backup;

  private SchemaRestore(Connection connection, DatabaseSchema backup) {
    this.connection = connection;
    this.backup = backup;
  }

  /** Returns what {@link #run} would do. */
  public static RestorePlan plan(Path database, SqliteSnapshot backup, TablePatterns excluded) {
    try (Connection live = new DatabaseFile(database, LOCK_WAIT).connect();
        Connection from = backup.connect()) {
      return RestorePlan.of(live, from, excluded, Set.of());
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("compare the schema with " + backup.path(), e);
    }
  }

  /** Counts the AUTOINCREMENT keys as used that the backup has used. */
  public static void raiseSequences(Path database, SqliteSnapshot backup) {
    String what = "restore the sequences of " + backup.path();
    try (Connection live = new DatabaseFile(database, LOCK_WAIT).connect();
        Connection from = backup.connect()) {
      var unused =
          Waiting.immediately(
              live,
              what,
              () -> {
                raise(live, sequences(from));
                return true;
              });
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot(what, e);
    }
  }

  private static Map<String, Long> sequences(Connection file) throws SQLException {
    Map<String, Long> found = new HashMap<>();
    if (Statements.number(
            file, "SELECT count(*) FROM main.sqlite_schema WHERE name='sqlite_sequence'")
        > 0) {
      try (Query query = new Query(file, "SELECT name,seq FROM main.sqlite_sequence")) {
        query.forEach(row -> found.put(row.text(0), row.number(1)));
      }
    }
    found.keySet().removeIf(Sql::isOwn);
    return found;
  }

  private static void raise(Connection file, Map<String, Long> sequences) throws SQLException {
    for (Map.Entry<String, Long> used : sequences.entrySet()) {
      if (Autoincrement.isDeclared(file, used.getKey())) {
        SequenceTable.raise(file, used.getKey(), used.getValue());
      }
    }
  }

  /**
   * Changes the schema, and returns what it did.
   *
   * @param replaced the tables whose rows differ, so that no reader sees a part of the backup
   */
  @CanIgnoreReturnValue
  public static RestorePlan run(
      Path database, SqliteSnapshot backup, TablePatterns excluded, Set<String> replaced) {
    String what = "restore the schema of " + backup.path();
    try (Connection live = new DatabaseFile(database, LOCK_WAIT).connect();
        Connection from = backup.connect()) {
      Statements.trustRows(live);
      try (Query attach = new Query(live, "ATTACH ?1 AS backup")) {
        attach.bind(1, backup.uri()).update();
      }
      return Waiting.immediately(
          live,
          what,
          () -> {
            RestorePlan plan = RestorePlan.of(live, from, excluded, replaced);
            if (!plan.changes().isEmpty()) {
              Map<String, Long> used = sequences(live);
              new SchemaRestore(live, new SchemaReader(excluded).read(from)).migrate(plan);
              raise(live, used);
              raise(live, sequences(from));
            }
            return plan;
          });
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot(what, e);
    }
  }

  private void migrate(RestorePlan plan) throws SQLException {
    for (Declared object : plan.dropped()) {
      // Indexes and triggers may be gone with their table.
      execute("DROP %s IF EXISTS main.%s".formatted(object.type(), Sql.quote(object.name())));
    }
    // Each table is filled before its triggers exist, so none of them fires.
    for (Declared object : plan.created()) {
      if (object.isOrdinaryTable()) {
        // A CHECK constraint may call a function that only the application has.
        execute(TableText.parse(object.sql()).withoutChecks().sql());
        copyRows(object.name());

      } else {
        execute(object.sql());
        if (object.isVirtual()) {
          copyShadowTables(object.name());
        }
      }
    }
    for (Map.Entry<String, Long> pragma : plan.header().entrySet()) {
      execute("PRAGMA main.%s=%d".formatted(pragma.getKey(), pragma.getValue()));
    }
    writeTexts(plan.created().stream().filter(Declared::isOrdinaryTable).toList());
  }

  /**
   * With their rowids: those are the keys of a table that declares none. A row with NULL in its key
   * would keep the table from replicating.
   */
  private void copyRows(String table) throws SQLException {
    List<String> all = texts("SELECT name FROM pragma_table_xinfo(?1,'backup')", table);
    List<String> columns = new ArrayList<>();
    if (texts("SELECT name FROM pragma_table_list(?1) WHERE schema='backup' AND wr", table)
        .isEmpty()) {
      List.of("rowid", "_rowid_", "oid").stream()
          .filter(name -> all.stream().map(Sql::fold).noneMatch(name::equals))
          .findFirst()
          .ifPresent(columns::add);
    }
    texts("SELECT name FROM pragma_table_xinfo(?1,'backup') WHERE hidden=0", table)
        .forEach(name -> columns.add(Sql.quote(name)));
    execute(
        "INSERT OR ABORT INTO main.%1$s(%2$s) SELECT %2$s FROM backup.%1$s WHERE %3$s"
            .formatted(
                Sql.quote(table),
                String.join(",", columns),
                backup.table(table).map(NullKeys::absent).orElse("1")));
  }

  /** The name of a shadow table is that of its virtual table, an underscore, and one word. */
  private void copyShadowTables(String virtual) throws SQLException {
    Set<String> shadows =
        new TreeSet<>(
            texts(
                "SELECT name FROM pragma_table_list WHERE schema='backup' AND type='shadow'"
                    + " AND rtrim(name,'abcdefghijklmnopqrstuvwxyz')=?1||'_'",
                virtual));
    for (String sql :
        texts("SELECT sql FROM backup.sqlite_schema WHERE type='table' AND name=?1", virtual)) {
      shadows.addAll(Extensions.shadowTables(sql));
    }
    for (String shadow : shadows) {
      execute("DELETE FROM main." + Sql.quote(shadow));
      copyRows(shadow);
    }
  }

  /** Brings the CHECK constraints back. */
  private void writeTexts(List<Declared> tables) throws SQLException {
    execute("PRAGMA writable_schema=ON");
    try (Query write =
        new Query(
            connection, "UPDATE main.sqlite_schema SET sql=?2 WHERE type='table' AND name=?1")) {
      for (Declared table : tables) {
        write.bind(1, table.name()).bind(2, table.sql()).update();
      }
    }
  }

  private List<String> texts(String sql, String parameter) throws SQLException {
    List<String> found = new ArrayList<>();
    try (Query query = new Query(connection, sql)) {
      query.bind(1, parameter).forEach(row -> found.add(row.text(0)));
    }
    return found;
  }

  private void execute(String sql) throws SQLException {
    Statements.execute(connection, sql);
  }
}
