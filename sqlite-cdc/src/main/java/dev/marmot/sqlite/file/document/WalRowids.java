package dev.marmot.sqlite.file.document;

import dev.marmot.sqlite.file.db.Query;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the rowids in the leaf pages that commits append to the write-ahead log. A document that
 * was written is among them, and one that was deleted is next to one of them. Where frames may have
 * been missed, the answer is all rowids. Thread-safe.
 *
 * <p>SQLite says how many frames are committed; those never change until the log restarts. A
 * restart loses nothing while a read snapshot is held that is no newer than the last look, because
 * no checkpoint can copy the frames behind it.
 */
public final class WalRowids implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(WalRowids.class);

  /** Comparing everything costs about as much as reading more. */
  private static final long MOST_FRAMES = 100_000;

  private static final int ATTEMPTS = 3;

  private final Path wal;
  private final Connection connection;
  private RowidRanges found = new RowidRanges();
  private int columns;
  private boolean pinned;

  // The log of these salts is read up to this frame.
  private long salts;
  private long frames;

  /**
   * Reads nothing before {@link #follow}.
   *
   * @param connection to the database, for this object alone
   */
  public WalRowids(Path wal, Connection connection) {
    this.wal = wal;
    this.connection = connection;
  }

  /**
   * Begins anew, with all rowids.
   *
   * @param mostColumns pages of wider tables are passed over; with 0 nothing is read any more
   */
  public synchronized void follow(int mostColumns) {
    columns = mostColumns;
    found = RowidRanges.all();
  }

  /** Call when a newer read snapshot has begun or none follows, before the older one ends. */
  public synchronized void snapshotHeld(boolean held) {
    read();
    pinned = held;
  }

  /** The rowids of all commits since the last call. */
  public synchronized RowidRanges take() {
    read();
    RowidRanges taken = found;
    found = new RowidRanges();
    return taken;
  }

  private void read() {
    if (columns == 0) {
      return;
    }
    try (WalFrames file = new WalFrames(wal)) {
      for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
        if (read(file)) {
          return;
        }
      }
    } catch (IOException | SQLException e) {
      log.atDebug().setCause(e).log("cannot read the write-ahead log: comparing all documents");
    }
    found.addAll();
  }

  /** False if the log restarted meanwhile. */
  private boolean read(WalFrames file) throws IOException, SQLException {
    long present = file.salts();
    long committed = committedFrames();
    boolean continued = present == salts && committed >= frames && frames > 0;
    if (!continued && !pinned && !readRest(file, present)) {
      found.addAll();
    }
    // A log without frames may have restarted before its header says so: its frames count, too.
    long last = committed == 0 && !pinned && present != salts ? frames : committed;
    long first = continued ? frames + 1 : 1;
    if (last - first > MOST_FRAMES) {
      found.addAll();
    }
    boolean whole = found.isAll() || add(file, first, last, present) > committed;
    if (!whole || committed < 0 || file.salts() != present) {
      return false;
    }
    if (committed > 0) {
      salts = present;
      frames = committed;
    }
    return true;
  }

  /**
   * After one restart, which increments the first salt, the end of the former log is in the file
   * until the new one reaches it. Returns whether all of it was there.
   */
  private boolean readRest(WalFrames file, long present) throws IOException {
    if (frames == 0 || (present != salts && (int) (present >> 32) != (int) (salts >> 32) + 1)) {
      return false;
    }
    long end = add(file, frames + 1, Long.MAX_VALUE, salts);
    return file.read(frames, salts) && !file.isCutIn(end);
  }

  /** Returns the first frame that it has not read. */
  private long add(WalFrames file, long first, long last, long wanted) throws IOException {
    long frame = first;
    while (frame <= last && file.read(frame, wanted)) {
      LeafPage.addRowids(file.page(), columns, found);
      frame++;
    }
    return frame;
  }

  /** Negative if SQLite cannot tell now. */
  private long committedFrames() throws SQLException {
    long[] committed = {-1};
    try (Query query = new Query(connection, "PRAGMA main.wal_checkpoint(NOOP)")) {
      query.forEach(row -> committed[0] = row.number(1));
    }
    return committed[0];
  }

  @Override
  public synchronized void close() throws SQLException {
    columns = 0;
    connection.close();
  }
}
