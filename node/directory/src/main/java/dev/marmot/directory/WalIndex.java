package dev.marmot.directory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.util.Optional;

/**
 * The header of a {@code -shm} file (sqlite.org/walformat.html). Immutable.
 *
 * @param commits counts the transactions, also across restarts of the log
 * @param frames how many frames of the log are committed
 * @param pages the size of the database; only valid if there are frames
 * @param salts mark the frames since the last restart of the log
 * @param checkpointed how many frames are in the database file
 * @param attempted up to which frame a checkpoint has begun to write that file
 */
record WalIndex(int commits, int frames, int pages, long salts, int checkpointed, int attempted) {
  /** Before a new log has frames. */
  static final WalIndex NEW = new WalIndex(0, 0, 0, 0, 0, 0);

  private static final int ATTEMPTED_AT = 128;
  private static final int HEADER_BYTES = 48;
  private static final int TRIES = 100;

  /** Empty while a connection has to rebuild the index. */
  static Optional<WalIndex> read(FileChannel index) throws IOException {
    for (int i = 0; i < TRIES; i++) {
      ByteBuffer first = start(index);
      if (first.slice(0, HEADER_BYTES).equals(first.slice(HEADER_BYTES, HEADER_BYTES))
          && first.equals(start(index))) {
        long salts = first.order(ByteOrder.BIG_ENDIAN).getLong(32);
        first.order(ByteOrder.nativeOrder());
        return first.get(12) == 0
            ? Optional.empty()
            : Optional.of(
                new WalIndex(
                    first.getInt(8),
                    first.getInt(16),
                    first.getInt(20),
                    salts,
                    first.getInt(96),
                    first.getInt(ATTEMPTED_AT)));
      }
      Thread.onSpinWait();
    }
    return Optional.empty();
  }

  /** Whether the log has restarted once since then. SQLite adds one to the first salt. */
  boolean follows(WalIndex earlier) {
    return (int) (salts >> Integer.SIZE) == (int) (earlier.salts >> Integer.SIZE) + 1;
  }

  /** Both copies of the header, and the state of checkpoints. */
  private static ByteBuffer start(FileChannel index) throws IOException {
    return FileBlocks.read(index, 0, ATTEMPTED_AT + Integer.BYTES).rewind();
  }
}
