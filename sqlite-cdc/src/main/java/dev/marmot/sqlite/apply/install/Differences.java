package dev.marmot.sqlite.apply.install;

import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.apply.snapshot.Adoption;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.IdentifiedTables;
import dev.marmot.sqlite.file.kept.ConflictKeys;
import dev.marmot.sqlite.file.kept.HeldRows;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.LockTables;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a snapshot has otherwise than the live file, found out while everybody may write. Confined
 * to the applier thread.
 *
 * <p>The snapshot is attached to the write connection. What is written locally between the
 * comparison and the installation is in the change log, so its keys are pending and stay as they
 * are: for all others the comparison still holds.
 */
final class Differences implements AutoCloseable {
  private static final String MISSING_CONFLICTS = "temp.__marmot_missing_conflicts";
  private static final String CONFLICT = "tbl,k,losing_origin,winning_origin,position,reason,image";

  private static final int CACHE_KIB = 64 << 10;

  private final Connection connection;
  private final SqliteSnapshot snapshot;
  private final Connection reading;
  private final DatabaseSchema snapshotSchema;
  private final TablePatterns excluded;
  private final List<TableDifference> tables = new ArrayList<>();
  private final List<TableSchema> lacking = new ArrayList<>();
  private final Map<String, TableSchema> snapshotTables = new HashMap<>();

  private Differences(
      Connection connection,
      SqliteSnapshot snapshot,
      Connection reading,
      DatabaseSchema snapshotSchema,
      TablePatterns excluded) {
    this.connection = connection;
    this.snapshot = snapshot;
    this.reading = reading;
    this.snapshotSchema = snapshotSchema;
    this.excluded = excluded;
  }

  /** Attaches the snapshot; outside a transaction. */
  static Differences open(Connection connection, SqliteSnapshot snapshot, TablePatterns excluded)
      throws SQLException {
    Connection reading = snapshot.connect();
    boolean done = false;
    try {
      checkEncoding(connection, reading);
      Differences differences =
          new Differences(
              connection, snapshot, reading, new SchemaReader().read(reading), excluded);
      try (Query attach = new Query(connection, "ATTACH ?1 AS " + DifferenceSql.SNAPSHOT)) {
        attach.bind(1, snapshot.uri()).update();
      }
      done = true;
      return differences;
    } finally {
      if (!done) {
        reading.close();
      }
    }
  }

  private static void checkEncoding(Connection live, Connection snapshot) throws SQLException {
    String encoding = "PRAGMA main.encoding";
    String here = Statements.text(live, encoding).orElse("");
    String there = Statements.text(snapshot, encoding).orElse("");
    if (!here.equals(there)) {
      throw new SqliteReplicationException(
          "cannot install the snapshot: its text is in "
              + there
              + " and this file's in "
              + here
              + "; give all nodes files of one PRAGMA encoding",
          null);
    }
  }

  /**
   * Compares all tables in one read transaction.
   *
   * @param side the write connection, whose schema is up to date
   */
  void find(WriteSide side) throws SQLException {
    drop();

    Statements.execute(
        connection, "PRAGMA " + DifferenceSql.SNAPSHOT + ".cache_size=-" + CACHE_KIB);
    Statements.execute(connection, "BEGIN");
    boolean done = false;
    try {
      compare(side);
      Statements.execute(connection, "COMMIT");
      done = true;
    } finally {
      if (!done) {
        Statements.execute(connection, "ROLLBACK");
      }
    }
  }

  /** Compares them again in the open write transaction. */
  void findLocked(WriteSide side) throws SQLException {
    drop();
    compare(side);
  }

  private void compare(WriteSide side) throws SQLException {
    // Without identities, an image of the snapshot would lose the values of renamed columns.
    DatabaseSchema identified =
        side.schema()
            .map(known -> IdentifiedTables.of(snapshotSchema, known))
            .orElse(snapshotSchema);
    for (TableSchema theirs : identified.all()) {
      snapshotTables.put(Sql.fold(theirs.name()), theirs);
      find(theirs, side);
    }
    Statements.execute(
        connection,
        "CREATE TABLE "
            + MISSING_CONFLICTS
            + " AS SELECT id FROM "
            + DifferenceSql.SNAPSHOT
            + ".__marmot_conflict WHERE "
            + Sql.notIn(
                ConflictKeys.IDENTITY,
                "SELECT " + ConflictKeys.IDENTITY + " FROM main.__marmot_conflict"));
  }

  private void find(TableSchema theirs, WriteSide side) throws SQLException {
    TableWriter table = side.tables().named(theirs.name());
    if (theirs.shadow().isPresent() && (table == null || table.schema().id() != theirs.id())) {
      return; // this node cannot write it, and says so
    }
    if (table != null && DifferenceSql.fits(table.schema(), theirs)) {
      TableDifference difference =
          new TableDifference(
              connection,
              table,
              theirs,
              side.triggers(),
              tables.size(),
              snapshot.state().writers().hasOneWriter());
      tables.add(difference);
      difference.find();
    } else if (!excluded.match(theirs.name()) && !LockTables.contains(theirs.name())) {
      lacking.add(theirs);
    }
  }

  List<TableDifference> tables() {
    return tables;
  }

  /** Tables of the snapshot whose rows this file has no place for. */
  List<TableSchema> lacking() {
    return lacking;
  }

  SqliteSnapshot snapshot() {
    return snapshot;
  }

  /** The snapshot's own connection, for reading rows. */
  Connection reading() {
    return reading;
  }

  /** The rows that the snapshot's donor could not store. */
  HeldRows heldInSnapshot() throws SQLException {
    HeldRows theirs = new HeldRows(reading, Clock.systemUTC());
    theirs.look();
    return theirs;
  }

  String encoding() {
    return snapshotSchema.encoding();
  }

  /** The snapshot's table with this name in any case, or null. */
  @Nullable TableSchema snapshotTable(String name) {
    return snapshotTables.get(Sql.fold(name));
  }

  /** Adds what the conflict log lacks, with new ids, in the order of the snapshot. */
  int uniteConflicts() throws SQLException {
    try (Query query =
        new Query(
            connection,
            "INSERT INTO main.__marmot_conflict(time,"
                + CONFLICT
                + ") SELECT time,"
                + CONFLICT
                + " FROM "
                + DifferenceSql.SNAPSHOT
                + ".__marmot_conflict WHERE id IN (SELECT id FROM "
                + MISSING_CONFLICTS
                + ") ORDER BY id")) {
      return query.update();
    }
  }

  /** Whether the rows of the file are not those of its position. */
  boolean mustInstall() throws SQLException {
    return Statements.number(
            connection,
            "SELECT count(*) FROM main.__marmot_meta WHERE key='" + Adoption.MUST_INSTALL + "'")
        > 0;
  }

  /** Whatever the file lacked, it has now. */
  void forgetMustInstall() throws SQLException {
    Statements.execute(
        connection,
        "DELETE FROM main.__marmot_meta WHERE key IN ('%s','%s')"
            .formatted(Adoption.MUST_INSTALL, Adoption.ROLLBACK));
  }

  /** Gives the tables the sequences that they have in the snapshot. */
  void takeSequences(List<String> names) throws SQLException {
    for (String name : names) {
      for (String sql :
          List.of(
              "DELETE FROM main.sqlite_sequence WHERE name=?1",
              "INSERT INTO main.sqlite_sequence SELECT * FROM "
                  + DifferenceSql.SNAPSHOT
                  + ".sqlite_sequence WHERE name=?1")) {
        try (Query query = new Query(connection, sql)) {
          query.bind(1, name).update();
        }
      }
    }
  }

  /** Replaces the rows of a bookkeeping table by the snapshot's. */
  void take(String table, String columns) throws SQLException {
    Statements.execute(connection, "DELETE FROM main." + table);
    Statements.execute(
        connection,
        "INSERT INTO main.%1$s(%2$s) SELECT %2$s FROM %3$s.%1$s ORDER BY rowid"
            .formatted(table, columns, DifferenceSql.SNAPSHOT));
  }

  private void drop() throws SQLException {
    for (TableDifference table : tables) {
      table.drop();
      table.close();
    }
    tables.clear();
    lacking.clear();
    Statements.execute(connection, "DROP TABLE IF EXISTS " + MISSING_CONFLICTS);
  }

  /** Forgets everything and lets the snapshot go; outside a transaction. */
  @Override
  public void close() throws SQLException {
    try (reading) {
      drop();
      Statements.execute(connection, "DETACH " + DifferenceSql.SNAPSHOT);
    }
  }
}
