package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.TableSet;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Keys of the change log that are not applied yet, with the newest log row of each. Confined to the
 * applier thread.
 *
 * <p>They are all in memory ({@link RecentKeys}), or all in a TEMP table of the write connection,
 * which may spill to disk: when they are many, or for what is rare. Both roll back with the apply
 * transaction. Each transaction adds what the log gained since the last.
 */
public final class PendingKeys implements AutoCloseable {
  /** Fewer rows of the log are not worth a read transaction before the write lock is taken. */
  static final long FEW_ROWS = 50;

  private final Connection connection;
  private final Query insert;
  private final Query select;
  private final Query settle;
  private final Query any;

  private final Query clear;
  private final Query all;
  private final Query ofTable;
  private final Query settleUpTo;

  private final Query move;
  private final int recentBytes;
  private RecentKeys recent = new RecentKeys();

  private long read;
  private long committedRead;

  /** Whether the table is known to have no key. */
  private boolean empty = true;

  private @Nullable Unread unread;

  private PendingKeys(Connection connection, StoreOptions options) throws SQLException {
    recentBytes = options.bound(RecentKeys.MOST_BYTES);
    this.connection = connection;
    insert = new Query(connection, "INSERT OR REPLACE INTO temp.__marmot_pending VALUES(?1,?2,?3)");
    select = new Query(connection, "SELECT seq FROM temp.__marmot_pending WHERE tbl=?1 AND k=?2");
    settle = new Query(connection, "DELETE FROM temp.__marmot_pending WHERE tbl=?1 AND k=?2");
    any = new Query(connection, "SELECT EXISTS(SELECT 1 FROM temp.__marmot_pending)");

    clear = new Query(connection, "DELETE FROM temp.__marmot_pending");

    move =
        new Query(
            connection, "UPDATE OR REPLACE temp.__marmot_pending SET k=?3 WHERE tbl=?1 AND k=?2");
    all = new Query(connection, "SELECT tbl,k,seq FROM temp.__marmot_pending ORDER BY tbl,k");
    ofTable =
        new Query(connection, "SELECT seq FROM temp.__marmot_pending WHERE tbl=?1 ORDER BY k");
    settleUpTo = new Query(connection, "DELETE FROM temp.__marmot_pending WHERE seq<=?1");
  }

  static PendingKeys open(Connection connection, StoreOptions options) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(
          "CREATE TEMP TABLE __marmot_pending(tbl INTEGER, k BLOB, seq INTEGER,"
              + " PRIMARY KEY(tbl, k)) WITHOUT ROWID");
      // Each change set of a large transaction settles its part.
      statement.execute("CREATE INDEX temp.__marmot_pending_seq ON __marmot_pending(seq)");
    }
    return new PendingKeys(connection, options);
  }

  /**
   * Forgets everything: the log will be read again from its beginning. If the transaction then
   * rolls back, it must be called again.
   */
  public void restart() throws SQLException {
    clear.update();
    recent = new RecentKeys();
    read = 0;
    committedRead = 0;
  }

  /** Newest row of the log that need not be read any more, with what is applied. */
  long readUpTo(long applied) {
    return Math.max(read, applied);
  }

  /**
   * The tail of the log that is only read when somebody asks for a key.
   *
   * @param newest what is behind this row is logged by the transaction itself
   */
  private record Unread(
      ChangeLog log, TableSet<TableWriter> tables, long applied, long newest, MergeState merging) {}

  /** Adds the tail of the log if somebody asks for a key in this transaction. */
  void readLater(
      ChangeLog log, TableSet<TableWriter> tables, long applied, long newest, MergeState merging) {
    unread = new Unread(log, tables, applied, newest, merging);
  }

  private void readNow() throws SQLException {
    Unread tail = unread;
    if (tail != null) {
      tail.merging().scan();
      readTail(tail.log(), tail.tables(), tail.applied(), tail.newest());
    }
  }

  /** Adds what the log holds behind what was read, and behind what is applied already. */
  void readTail(ChangeLog log, TableSet<TableWriter> tables, long applied) throws SQLException {
    readTail(log, tables, applied, Long.MAX_VALUE);
  }

  void readTail(ChangeLog log, TableSet<TableWriter> tables, long applied, long newest)
      throws SQLException {
    unread = null;
    lookAtTable();

    log.tail(
        readUpTo(applied),
        (seq, id, row) -> {
          if (seq > newest) {
            return false;
          }
          read = seq;
          return add(log, tables, seq, id, row);
        });
  }

  /**
   * Reads a long tail of the log in a transaction of its own, while everybody may write.
   *
   * @return the newest row that it has read; 0 for a short tail
   */
  long readAhead(SchemaTracker<TableWriter> tracker, long applied, long newest)
      throws SQLException {
    if (newest - readUpTo(applied) <= FEW_ROWS) {
      return 0;
    }
    Statements.execute(connection, "BEGIN");
    boolean done = false;
    try {
      if (tracker.current()) { // in the state of the file that is read
        readTail(tracker.changeLog(), tracker.tables(), applied);
      }
      Statements.execute(connection, "COMMIT");
      done = true;
      return committed();
    } finally {
      if (!done) {
        rolledBack();
        Waiting.undo(connection);
      }
    }
  }

  private void lookAtTable() throws SQLException {
    empty = empty || any.number(0) == 0;
  }

  /** Moves the keys from memory into the table. */
  private void spill() throws SQLException {
    recent.moveTo(this::store);
  }

  private void store(long table, byte[] key, long seq) throws SQLException {
    empty = false;
    insert.bind(1, table).bind(2, key).bind(3, seq).update();
  }

  private boolean add(ChangeLog log, TableSet<TableWriter> tables, long seq, long id, Query.Row row)
      throws SQLException {
    TableWriter table = tables.withId(id);
    if (table != null) {
      List<SqliteValue> key = log.key(row, RowReader.keyArity(table.schema()));
      // A key with a NULL identifies no row and cannot travel, so nothing will ever settle it.
      if (!key.contains(SqliteValue.Null.NULL)) {
        byte[] canonical = table.keys().encode(key);
        long before = ChangeLog.cause(row).resent() ? newestSeq(id, canonical).orElse(0) : 0;
        if (before > 0 && !log.causeAt(before).resent()) {
          add(-id, canonical, before);
        }
        add(id, canonical, seq);
      }
    }
    return true;
  }

  /** Newest log row that the application wrote before the key was resent; 0 if there is none. */
  long writtenBeforeResend(long table, byte[] key) throws SQLException {
    return newestSeq(-table, key).orElse(0);
  }

  /**
   * @param table negative for the entry that {@link #writtenBeforeResend} reads
   */
  private void add(long table, byte[] key, long seq) throws SQLException {
    if (recent.hasAtLeast(recentBytes)) {
      spill();
    }
    if (empty) {
      recent.put(table, key, seq);
    } else {
      store(table, key, seq);
    }
  }

  /** Whether it is known without a look that no key is pending. */
  boolean areNone() {
    return empty && recent.isEmpty() && unread == null;
  }

  boolean any() throws SQLException {
    readNow();
    lookAtTable();
    return !areNone();
  }

  public OptionalLong newestSeq(long table, byte[] key) throws SQLException {
    readNow();
    if (empty) {
      return recent.newestSeq(table, key);
    }
    long seq = select.bind(1, table).bind(2, key).number(-1);
    return seq < 0 ? OptionalLong.empty() : OptionalLong.of(seq);
  }

  void settle(long table, byte[] key) throws SQLException {
    readNow();
    if (empty) {
      recent.remove(table, key);
    } else {
      settle.bind(1, table).bind(2, key).update();
    }
  }

  /** What is pending under one key is so under another one, of which nothing was. */
  void move(long table, byte[] from, byte[] to) throws SQLException {
    readNow();
    spill();
    if (!empty) {
      move.bind(1, table).bind(2, from).bind(3, to).update();
    }
  }

  /** Settles all keys whose newest log row is not behind this one. */
  public void settleUpTo(long seq) throws SQLException {

    if (empty) {
      recent.removeUpTo(seq);
    } else {
      settleUpTo.bind(1, seq).update();
      lookAtTable();
    }
    if (unread != null) {
      read = Math.max(read, Math.min(seq, unread.newest()));
    }
  }

  public void forEach(Visitor visitor) throws SQLException {
    readNow();
    spill();
    if (!empty) {
      all.forEach(row -> visitor.visit(row.number(0), row.bytes(1), row.number(2)));
    }
  }

  /** The newest log rows of the pending keys of one table. */
  public void forEach(long table, SeqVisitor visitor) throws SQLException {
    readNow();
    spill();
    if (!empty) {
      ofTable.bind(1, table).forEach(row -> visitor.visit(row.number(0)));
    }
  }

  /**
   * The log is deleted up to this row. What is left without a log row is nobody's any more, such as
   * the new key of a row that has moved while a resend of it was on its way. Keys that {@link
   * #move} are in the table, which finds them without a scan.
   */
  void trimmed(long maxSeq) throws SQLException {
    if (maxSeq >= read || !empty) {
      settleUpTo(maxSeq);
    }
  }

  /** What was read stays read. Returns the newest row of the log that was. */
  long committed() {
    unread = null;
    committedRead = read;
    recent.commit();
    return read;
  }

  void rolledBack() {
    unread = null;
    recent.rollBack();
    empty = !recent.isEmpty(); // else what was settled may be in the table again
    read = committedRead;
  }

  @Override
  public void close() throws SQLException {
    for (Query query :
        List.of(insert, select, settle, move, any, clear, all, ofTable, settleUpTo)) {
      query.close();
    }
  }

  /** Looks at the newest log row of a pending key. */
  public interface SeqVisitor {
    void visit(long seq) throws SQLException;
  }

  /** Looks at one pending key; the sequence number is that of its newest log row. */
  public interface Visitor {
    void visit(long table, byte[] key, long seq) throws SQLException;
  }
}
