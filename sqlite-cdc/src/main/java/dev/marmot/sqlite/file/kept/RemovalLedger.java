package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.schema.Sql;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The SQLite file that lists removed rows (docs/internals/merging.md#the-conflict-log). It is open
 * only during a call, and is created again if the operator deletes it. Not thread-safe.
 */
public final class RemovalLedger {
  /** The names of the states sort in their order. A change gives a row a new, higher id. */
  private static final String RAISE =
      "REPLACE INTO removed(tbl,state," + ConflictKeys.IDENTITY + ") ";

  /**
   * A row can lose several times. Only two reasons leave another row under its key to lose next.
   */
  private static final String UNREVIEWED =
      "SELECT tbl,count(DISTINCT iif(reason IN ('INSERTED_TWICE','ROLLED_BACK'),id,k)) FROM removed WHERE state='REMOVED' AND (reason='DELETED')=?1 GROUP BY tbl";

  private final Path file;
  private final long startMillis;

  /**
   * The whole file in brief. Immutable.
   *
   * @param sinceMillis when the process started that has created it
   * @param identity of the file, to which the ids belong
   * @param unreviewed rows that Marmot has removed, by table
   * @param swept rows that an application has deleted in bulk, unaware of their updates
   */
  public record Summary(
      long sinceMillis,
      long identity,
      long newestId,
      Map<String, Long> unreviewed,
      Map<String, Long> swept) {
    public static final Summary UNREAD = new Summary(0, 0, 0, Map.of(), Map.of());
  }

  public RemovalLedger(Path file, long startMillis) {
    this.file = file.toAbsolutePath();
    this.startMillis = startMillis;
  }

  public Path file() {
    return file;
  }

  private Connection connect() throws SQLException {
    return ConflictArchive.connect(file);
  }

  private void create(Connection connection) throws SQLException {
    for (String sql :
        List.of(
            "CREATE TABLE IF NOT EXISTS removed(id INTEGER PRIMARY KEY AUTOINCREMENT, tbl TEXT, state TEXT, position INTEGER, k BLOB, reason TEXT, losing_origin INTEGER, UNIQUE("
                + ConflictKeys.IDENTITY
                + "))",
            "CREATE INDEX IF NOT EXISTS unreviewed ON removed(tbl) WHERE state='REMOVED'",
            "CREATE TABLE IF NOT EXISTS ledger AS SELECT random()|1 AS identity, "
                + startMillis
                + " AS since")) {
      Statements.execute(connection, sql);
    }
  }

  private interface Change {
    void run(Connection connection) throws SQLException;
  }

  /** The change is on disk when this returns. */
  private Summary write(Change change) throws SQLException {
    try (Connection connection = connect()) {
      Statements.execute(connection, "PRAGMA synchronous=EXTRA");
      return Waiting.immediately(
          connection,
          "record removed rows",
          () -> {
            create(connection);
            change.run(connection);
            return summary(connection);
          });
    }
  }

  private static Map<String, Long> unreviewed(Connection connection, boolean swept)
      throws SQLException {
    Map<String, Long> tables = new TreeMap<>();
    try (Query query = new Query(connection, UNREVIEWED)) {
      query.bind(1, swept ? 1 : 0).forEach(row -> tables.put(row.text(0), row.number(1)));
    }
    return Collections.unmodifiableMap(tables);
  }

  private static Summary summary(Connection connection) throws SQLException {
    return new Summary(
        Statements.number(connection, "SELECT since FROM ledger"),
        Statements.number(connection, "SELECT identity FROM ledger"),
        Statements.number(connection, "SELECT ifnull(max(id),0) FROM removed WHERE state<>'KEPT'"),
        unreviewed(connection, false),
        unreviewed(connection, true));
  }

  /** Adds the entries that are not listed yet. One that is reviewed becomes so in any case. */
  public Summary add(List<RemovedRow> rows) throws SQLException {
    return put(rows, " AND (?2<>'REVIEWED' OR state=?2)");
  }

  /** The same, and listed entries move on to a later state. */
  public Summary raise(List<RemovedRow> rows) throws SQLException {
    return put(rows, " AND state>=?2");
  }

  private Summary put(List<RemovedRow> rows, String stays) throws SQLException {
    String sql =
        RAISE
            + "SELECT ?1,?2,?3,?4,?5,?6 WHERE NOT EXISTS(SELECT 1 FROM removed WHERE (%s)=(?3,?4,?5,?6)%s)"
                .formatted(ConflictKeys.IDENTITY, stays);
    return write(
        connection -> {
          try (Query put = new Query(connection, sql)) {
            for (RemovedRow row : rows) {
              ConflictHead entry = row.entry();
              put.bind(1, entry.key().table())
                  .bind(2, row.state().name())
                  .bind(3, entry.position());
              put.bind(4, entry.key().canonical()).bind(5, entry.reason());
              put.bind(6, entry.losingOrigin()).update();
            }
          }
        });
  }

  /** Marks the rows of a table as reviewed; of all tables if the name is empty. */
  public Summary dismiss(String table) throws SQLException {
    String sql =
        RAISE
            + "SELECT tbl,'REVIEWED',%s FROM removed WHERE state='REMOVED' AND ?1 IN ('',tbl)"
                .formatted(ConflictKeys.IDENTITY);
    return write(
        connection -> {
          try (Query dismiss = new Query(connection, sql)) {
            dismiss.bind(1, Sql.fold(table)).update();
          }
        });
  }

  /** The removed and reviewed rows with a larger id, oldest first. */
  public List<RemovedRow> after(long id, int limit) throws SQLException {
    List<RemovedRow> rows = new ArrayList<>();
    try (Connection connection = connect();
        Query query =
            new Query(
                connection,
                "SELECT id,position,tbl,k,reason,losing_origin,0,state FROM removed WHERE id>?1 AND state<>'KEPT' ORDER BY id LIMIT ?2")) {
      query
          .bind(1, id)
          .bind(2, limit)
          .forEach(
              row ->
                  rows.add(
                      new RemovedRow(
                          ConflictLog.head(row), RemovedRow.State.valueOf(row.text(7)))));
    }
    return rows;
  }
}
