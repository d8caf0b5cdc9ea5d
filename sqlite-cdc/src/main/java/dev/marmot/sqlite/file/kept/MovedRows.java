package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Rows that got another rowid, until their origin knows it. Confined to the thread of its
 * connection.
 */
public final class MovedRows implements AutoCloseable {
  private static final String COLUMNS = "origin,file,tbl,old_rowid,new_rowid,position";

  private final Query one;
  private final Query add;
  private final Query retarget;
  private final Query forget;
  private final Query origins;
  private final Set<Integer> known = new HashSet<>();

  MovedRows(Connection connection) throws SQLException {
    one =
        new Query(
            connection,
            "SELECT "
                + COLUMNS
                + " FROM main.__marmot_moved WHERE origin=?1 AND tbl=?2 AND old_rowid=?3");
    add =
        new Query(
            connection,
            "INSERT OR REPLACE INTO main.__marmot_moved("
                + COLUMNS
                + ") VALUES(?1,?2,?3,?4,?5,?6)");
    retarget =
        new Query(
            connection,
            "UPDATE main.__marmot_moved SET new_rowid=?5 WHERE (%s)=(?1,?2,?3,?4,new_rowid,?6)"
                .formatted(COLUMNS));
    forget =
        new Query(connection, "DELETE FROM main.__marmot_moved WHERE origin=?1 AND position<=?2");
    // SELECT DISTINCT would read every row.
    origins =
        new Query(
            connection,
            "WITH RECURSIVE o(n) AS (SELECT min(origin) FROM main.__marmot_moved UNION ALL"
                + " SELECT (SELECT min(origin) FROM main.__marmot_moved WHERE origin>n) FROM o"
                + " WHERE n NOT NULL) SELECT n FROM o WHERE n NOT NULL");
  }

  void begin(boolean found) throws SQLException {
    known.clear();
    if (found) {
      look();
    }
  }

  /** Finds out whose rows moved. */
  public void look() throws SQLException {
    origins.forEach(row -> known.add((int) row.number(0)));
  }

  /** Whether rows of an origin may be remembered here. */
  public boolean any(int origin) {
    return known.contains(origin);
  }

  /** The rows of a node's file that moved behind a position; on any connection. */
  public static List<RowMove> since(Connection connection, int origin, long file, long position)
      throws SQLException {
    try (Query query =
        new Query(
            connection,
            "SELECT "
                + COLUMNS
                + " FROM main.__marmot_moved WHERE origin=?1 AND file=?2 AND position>?3"
                + " ORDER BY position")) {
      return moves(query.bind(1, origin).bind(2, file).bind(3, position));
    }
  }

  /** The rows that made way for those of other nodes behind a position; on any connection. */
  public static List<RowMove> evictedSince(Connection connection, int self, long position)
      throws SQLException {
    try (Query query =
        new Query(
            connection,
            "SELECT "
                + COLUMNS
                + " FROM main.__marmot_moved WHERE origin=?1 AND file<>?2 AND position>?3")) {
      return moves(query.bind(1, RowMove.EVICTED).bind(2, self).bind(3, position));
    }
  }

  /** Where a row went that this origin inserted. */
  public Optional<RowMove> get(int origin, String table, long rowid) throws SQLException {
    return any(origin)
        ? moves(one.bind(1, origin).bind(2, Sql.fold(table)).bind(3, rowid)).stream().findFirst()
        : Optional.empty();
  }

  private static List<RowMove> moves(Query query) throws SQLException {
    List<RowMove> moves = new ArrayList<>(1);
    query.forEach(
        row ->
            moves.add(
                new RowMove(
                    (int) row.number(0),
                    row.number(1),
                    row.text(2),
                    row.number(3),
                    row.number(4),
                    row.number(5))));
    return moves;
  }

  public void add(RowMove move) throws SQLException {
    known.add(move.origin());
    if (bind(retarget, move).update() == 0) { // that one leaves the pages of both indexes alone
      bind(add, move).update();
    }
  }

  private static Query bind(Query query, RowMove move) throws SQLException {
    return query
        .bind(1, move.origin())
        .bind(2, move.file())
        .bind(3, Sql.fold(move.table()))
        .bind(4, move.from())
        .bind(5, move.to())
        .bind(6, move.position());
  }

  /** The origin has seen what moved up to a position. */
  public void forget(int origin, long position) throws SQLException {
    if (any(origin)) {
      forget.bind(1, origin).bind(2, position).update();
    }
  }

  @Override
  public void close() throws SQLException {
    one.close();
    add.close();
    retarget.close();
    forget.close();
    origins.close();
  }
}
