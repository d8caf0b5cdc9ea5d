package dev.marmot.sqlite.apply.merge;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.CanonicalKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What a merge knows about single rows, in TEMP tables, so that memory is bounded. Rows go by the
 * target's table number and canonical key. Confined to the transaction of the merge.
 */
@SuppressWarnings("EnumOrdinal") // the numbers live in TEMP tables of one transaction
final class MergeNotes implements AutoCloseable {
  private static final int NOTED_BITS = 1 << 24;
  private static final List<String> TABLES =
      List.of(
          "written(source,tbl,k,how,PRIMARY KEY(source,tbl,k)) WITHOUT ROWID",
          "outcome(tbl,k,outcome,displaced,PRIMARY KEY(tbl,k)) WITHOUT ROWID",
          "child(parent_tbl,parent_k,tbl,k,PRIMARY KEY(parent_tbl,parent_k,tbl,k)) WITHOUT ROWID",
          "unmatched(hash PRIMARY KEY,n) WITHOUT ROWID");

  /** How a file has written a key since its first start; the stronger one counts. */
  enum Written {
    NOT,
    CHANGED,
    INSERTED
  }

  private final Connection connection;
  private final Map<String, Query> queries = new HashMap<>();
  private final Set<Long> writtenTables = new HashSet<>();

  /** Set for the rows that have a note, and some others: most rows need no query. */
  private final BitSet noted = new BitSet();

  private boolean displaced;

  MergeNotes(Connection connection) throws SQLException {
    this.connection = connection;
    for (String table : TABLES) {
      Statements.execute(connection, "CREATE TEMP TABLE __marmot_merge_" + table);
    }
  }

  /** In the text, {@code $} begins the name of one of the tables. */
  private Query query(String sql) throws SQLException {
    Query query = queries.get(sql);
    if (query == null) {
      query = new Query(connection, sql.replace("$", "temp.__marmot_merge_"));
      queries.put(sql, query);
    }
    return query;
  }

  private static int bit(long table, byte[] key) {
    return (int) (CanonicalKey.keyHash(table, key) & (NOTED_BITS - 1));
  }

  /** Whether a row of this source is displaced. */
  boolean isAnyDisplaced() {
    return displaced;
  }

  /** Forgets the previous source. */
  void nextSource() throws SQLException {
    displaced = false;
    query("DELETE FROM $written WHERE source").update();
    query("DELETE FROM $outcome").update();
    query("DELETE FROM $child").update();
  }

  void write(boolean source, long table, byte[] key, Written how) throws SQLException {
    writtenTables.add(table);
    noted.set(bit(table, key));
    query("INSERT INTO $written VALUES(?1,?2,?3,?4) ON CONFLICT DO UPDATE SET how=max(how,?4)")
        .bind(1, source ? 1 : 0)
        .bind(2, table)
        .bind(3, key)
        .bind(4, how.ordinal())
        .update();
  }

  /** Whether any file has written any row of the table. */
  boolean isWritten(long table) {
    return writtenTables.contains(table);
  }

  Written written(boolean source, long table, byte[] key) throws SQLException {
    if (!isWritten(table) || !noted.get(bit(table, key))) {
      return Written.NOT;
    }
    Query how = query("SELECT how FROM $written WHERE source=?1 AND tbl=?2 AND k=?3");
    return Written.values()[
        (int) how.bind(1, source ? 1 : 0).bind(2, table).bind(3, key).number(0)];
  }

  void decide(long table, byte[] key, RowOutcome outcome) throws SQLException {
    noted.set(bit(table, key));
    displaced |= outcome.isDisplaced();
    query("REPLACE INTO $outcome VALUES(?1,?2,?3,?4)")
        .bind(1, table)
        .bind(2, key)
        .bind(3, outcome.ordinal())
        .bind(4, outcome.isDisplaced() ? 1 : 0)
        .update();
  }

  RowOutcome outcome(long table, byte[] key) throws SQLException {
    if (!noted.get(bit(table, key))) {
      return RowOutcome.PRESENT;
    }
    Query outcome = query("SELECT outcome FROM $outcome WHERE tbl=?1 AND k=?2");
    return RowOutcome.values()[
        (int) outcome.bind(1, table).bind(2, key).number(RowOutcome.PRESENT.ordinal())];
  }

  void child(long parentTable, byte[] parent, long table, byte[] key) throws SQLException {
    query("REPLACE INTO $child VALUES(?1,?2,?3,?4)")
        .bind(1, parentTable)
        .bind(2, parent)
        .bind(3, table)
        .bind(4, key)
        .update();
  }

  /** No row is written that has a displaced row anywhere above it. */
  void orphanDescendants() throws SQLException {
    query(
            """
            WITH RECURSIVE below(tbl,k) AS (SELECT tbl,k FROM $outcome WHERE displaced UNION
              SELECT c.tbl,c.k FROM below JOIN $child AS c
                ON c.parent_tbl=below.tbl AND c.parent_k=below.k)
            UPDATE $outcome SET outcome=?1 WHERE outcome IN (?2,?3) AND (tbl,k) IN below
            """)
        .bind(1, RowOutcome.ORPHANED.ordinal())
        .bind(2, RowOutcome.ADD.ordinal())
        .bind(3, RowOutcome.UPDATE.ordinal())
        .update();
  }

  /** Empties the multiset of the target's rows, for the next table without a key. */
  void forgetUnmatched() throws SQLException {
    query("DELETE FROM $unmatched").update();
  }

  void addUnmatched(byte[] hash) throws SQLException {
    query("INSERT INTO $unmatched VALUES(?1,1) ON CONFLICT DO UPDATE SET n=n+1")
        .bind(1, hash)
        .update();
  }

  /** Takes one such row out of the multiset; false if none is left. */
  boolean match(byte[] hash) throws SQLException {
    return query("UPDATE $unmatched SET n=n-1 WHERE hash=?1 AND n>0").bind(1, hash).update() > 0;
  }

  @Override
  public void close() throws SQLException {
    for (Query query : queries.values()) {
      query.close();
    }
    for (String table : TABLES) {
      Statements.execute(
          connection,
          "DROP TABLE IF EXISTS temp.__marmot_merge_" + table.substring(0, table.indexOf('(')));
    }
  }
}
