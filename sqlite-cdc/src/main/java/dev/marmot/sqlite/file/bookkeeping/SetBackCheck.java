package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.FileInDoubtException;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Compares Marmot's tables with what this process remembers of them, to detect a restore from an
 * older copy and a {@code DELETE FROM} on them. Confined to its connection's thread.
 *
 * <p>A restore by the backup API is an ordinary transaction, and so is that of a <em>cleaner</em>,
 * a tool that empties all tables. Both can take rows out of the change log. SQLite then uses their
 * numbers again, and capture would skip the new rows. The position in the file does not show this,
 * because a node applies its own change sets late. So each row of the change log has a random mark,
 * and this class remembers the last one.
 *
 * <p>After a cleaner, Marmot writes its bookkeeping back from memory. After a restore, the file is
 * in doubt.
 */
public final class SetBackCheck implements AutoCloseable {
  /** Under this key the file has the number of its start. */
  public static final String START = "generation";

  private final Query begin;
  private final Query end;
  private final Query tables;
  private final Query newestRow;
  private final Query mark;
  private final Query cookie;
  private final BookkeepingMemory memory;

  public SetBackCheck(Connection connection, BookkeepingMemory memory) throws SQLException {
    this.memory = memory;
    this.begin = new Query(connection, "SAVEPOINT __marmot_check");
    this.end = new Query(connection, "RELEASE __marmot_check");
    this.tables =
        new Query(
            connection,
            """
            SELECT position, file, (SELECT value FROM main.__marmot_meta WHERE key='%s'),
              (SELECT count(*) FROM main.__marmot_last), (SELECT count(*) FROM main.__marmot_epoch),
              (SELECT count(*) FROM main.__marmot_schema)
            FROM main.__marmot_state WHERE id=0
            """
                .formatted(START));
    this.newestRow = new Query(connection, "SELECT max(seq) FROM main.__marmot_change_log");
    this.mark = ChangeLog.mark(connection);
    this.cookie = new Query(connection, "PRAGMA main.schema_version");
  }

  /**
   * Checks the snapshot of the caller's transaction, before it captures or applies.
   *
   * @param known what was committed last, for all that the caller knew before that transaction
   * @param newestSeq newest row of the change log
   * @param seqFloor newest one that was ever read: the newest row is never deleted
   * @throws FileInDoubtException when the file is older than that
   * @throws SqliteReplicationException when Marmot's tables were emptied and are not refilled yet
   */
  public void run(ReplicaState known, long newestSeq, long seqFloor) throws SQLException {
    memory.seen(seqFloor);
    LogRow captured = memory.captured();
    Optional<String> lost = lostRow(newestSeq, Math.max(seqFloor, captured.seq()), captured);
    if (isEmptied(known, memory.meta(START), lost)) {
      throw new SqliteReplicationException(
          "cannot replicate for a moment: the application emptied Marmot's tables; this node"
              + " refills them and continues by itself",
          null);
    }
  }

  /**
   * Checks the newest committed state, and remembers its last change log row for later checks. Call
   * it outside a transaction, or with the write lock before writing.
   *
   * @return whether Marmot's tables were emptied
   * @throws FileInDoubtException when the file was restored from an older copy
   */
  public boolean findsEmptied() throws SQLException {
    // All of this is read before the snapshot begins, so the snapshot must contain it.
    ReplicaState known = memory.state();
    Optional<String> start = memory.meta(START);
    LogRow captured = memory.captured();
    LogRow checked = memory.checked();
    long floor = memory.newestSeen();
    begin.update();
    try {
      long newest = newestRow.number(0);
      if (isEmptied(known, start, lostRow(newest, floor, captured, checked))) {
        return true;
      }
      memory.checked(new LogRow(newest, (int) mark.bind(1, newest).number(0)), cookie.number(0));
      memory.commitEnds().add(newest);
      return false;
    } finally {
      end.update();
    }
  }

  /** Describes a row that the change log has lost. A trimmed row is not lost: newer ones follow. */
  private Optional<String> lostRow(long newest, long floor, LogRow... seen) throws SQLException {
    if (newest < floor) {
      return Optional.of(
          "its change log ends with row %d, and had row %d".formatted(newest, floor));
    }
    for (LogRow row : seen) {
      if ((int) mark.bind(1, row.seq()).number(row.mark()) != row.mark()) {
        return Optional.of("row %d of its change log is a different one".formatted(row.seq()));
      }
    }
    return Optional.empty();
  }

  private record Found(
      long position, long file, @Nullable String start, long origins, long epochs, long schemas) {}

  private boolean isEmptied(ReplicaState known, Optional<String> start, Optional<String> lostRow)
      throws SQLException {
    Found[] rows = new Found[1];
    tables.forEach(
        row ->
            rows[0] =
                new Found(
                    row.number(0),
                    row.number(1),
                    row.isNull(2) ? null : row.text(2),
                    row.number(3),
                    row.number(4),
                    row.number(5)));
    Found found = rows[0];
    if (found == null) {
      return true; // no copy of a file has an empty __marmot_state
    }
    Optional<String> proof = proof(found, known, start);
    // The backup API increments the schema cookie. DELETE does not.
    if (proof.isEmpty() && lostRow.isPresent() && cookie.number(0) > memory.checkedCookie()) {
      proof = lostRow;
    }
    if (proof.isPresent()) {
      throw new FileInDoubtException(
          "the SQLite file was restored from an older copy (%s)".formatted(proof.get()));
    }
    return lostRow.isPresent()
        || (start.isPresent() && found.start() == null)
        || found.origins() < known.last().size()
        || found.epochs() < known.minEpoch().size()
        || (memory.hasSchema() && found.schemas() == 0);
  }

  private static Optional<String> proof(Found found, ReplicaState known, Optional<String> start) {
    if (found.file() != known.file()) {
      return Optional.of("it is another file");
    }
    if (start.isPresent() && found.start() != null && !start.get().equals(found.start())) {
      return Optional.of("it is from another start of this node");
    }
    return found.position() < known.position()
        ? Optional.of(
            "it is at position %d, and was at %d".formatted(found.position(), known.position()))
        : Optional.empty();
  }

  @Override
  public void close() throws SQLException {
    for (Query query : new Query[] {begin, end, tables, newestRow, mark, cookie}) {
      query.close();
    }
  }
}
