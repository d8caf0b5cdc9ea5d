package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * When the values in a mirror's history were written (docs/internals/merging.md#times). A value is
 * known by a hash of its key, its column and itself. The hashes of a change set are one row, or a
 * few, among the {@link RowEvents}. Confined to the thread of its connection.
 *
 * <p>Lookups use a temporary index, which gets a position only when one of them needs it.
 * Invariant: the index has all values of the positions from {@code first} to {@code last}.
 */
public final class StoredTimes {
  /** A lookup reads so many writes of one value, since a flag can have had it countless times. */
  private static final int MOST_WRITES = 16;

  /** The index is not trimmed before it has got so many further values. */
  private static final long MIN_GROWTH = 100_000;

  /** Positions rise with the ids, so the newest rows are found without an index. */
  private static final String SINCE =
      " FROM __marmot__event WHERE kind='TIMES' AND id>ifnull("
          + "(SELECT id FROM __marmot__event WHERE position<?1 ORDER BY id DESC LIMIT 1),0)";

  private final Connection connection;
  private final Query add;
  private final Query between;
  private final Query ofOthers;
  private @Nullable Index index;

  /**
   * One write of a value.
   *
   * @param seen up to this position, its origin had seen all writes of the key; -1 if that is not
   *     known
   */
  public record Write(long millis, int origin, long file, long seen) {
    public static final Comparator<Write> BY_TIME = Comparator.comparingLong(Write::millis);

    /** Of two writes with one time, the later one in the order log wins. */
    public boolean isAfter(RowImage row) {
      return millis > row.writtenMillis();
    }
  }

  /**
   * The values of one change set: its origin and the time of its capture, and then runs. A run has
   * a time, {@link Write#seen}, a count, and so many hashes.
   */
  public static final class Values {
    private static final int HEADER = 2;
    private static final int RUN_HEADER = 3;
    private static final int MOST_WORDS = 1 << 16;

    private long[] words = new long[16];
    private int size = HEADER;
    private int run;

    public Values(int origin, long capturedMillis) {
      words[0] = origin;
      words[1] = capturedMillis;
    }

    /** The values that follow are of this write. */
    public void begin(long millis, long seen) {
      if (run == 0 || words[run] != millis || words[run + 1] != seen) {
        run = size;
        append(millis);
        append(seen);
        append(0);
      }
    }

    public void add(long value) {
      append(value);
      words[run + 2]++;
    }

    public boolean isEmpty() {
      return run == 0;
    }

    /** Further values belong in another row of the history. */
    public boolean isFull() {
      return size >= MOST_WORDS;
    }

    private void append(long word) {
      words = size < words.length ? words : Arrays.copyOf(words, 2 * size);
      words[size++] = word;
    }

    private byte[] bytes() {
      ByteBuffer bytes = ByteBuffer.allocate(size * Long.BYTES);
      bytes.asLongBuffer().put(words, 0, size);
      return bytes.array();
    }
  }

  public StoredTimes(Connection connection) throws SQLException {
    this.connection = connection;
    add =
        new Query(
            connection,
            "INSERT INTO __marmot__event(position,file,kind,before) VALUES(?1,?2,'TIMES',?3)");
    between =
        new Query(
            connection, "SELECT position,file,before" + SINCE + " AND position<=?2 ORDER BY id");
    ofOthers =
        new Query(
            connection, "SELECT substr(before,9,8)" + SINCE + " AND file<>?2 ORDER BY id LIMIT 1");
  }

  public void add(long position, long file, Values values) throws SQLException {
    byte[] bytes = values.bytes();
    add.bind(1, position).bind(2, file).bind(3, bytes).updateOnce();
    if (index != null && position <= index.last) {
      index.add(position, file, bytes);
    }
  }

  /**
   * When the first change set with an update was captured that another file has from a position on.
   */
  public OptionalLong firstCapture(long from, long file) throws SQLException {
    List<Long> found = new ArrayList<>(1);
    ofOthers
        .bind(1, from)
        .bind(2, file)
        .forEach(row -> found.add(ByteBuffer.wrap(row.bytes(0)).getLong()));
    return found.stream().mapToLong(Long::longValue).findFirst();
  }

  /**
   * The last writes of a value from a position on, the last one first.
   *
   * @param start the history begins here for the change set that asks
   * @param now its position
   */
  public List<Write> find(long value, long from, long start, long now) throws SQLException {
    index = index == null ? new Index() : index;
    index.cover(from, start, now);
    List<Write> found = new ArrayList<>(1);
    index
        .select
        .bind(1, value)
        .bind(2, from)
        .forEach(
            row ->
                found.add(
                    new Write(row.number(0), (int) row.number(1), row.number(2), row.number(3))));
    return found;
  }

  private final class Index {
    private static final String TABLE = "temp.__marmot__time";

    private final Query insert;
    private final Query select;
    private long first;
    private long last = -1;

    /** The values that the last trim has left, and those that were added since. */
    private long kept;

    private long added;

    Index() throws SQLException {
      Statements.execute(
          connection,
          "CREATE TABLE IF NOT EXISTS %s(value, position, file, millis, origin, seen, PRIMARY KEY(value, position, file)) WITHOUT ROWID"
              .formatted(TABLE));
      Statements.execute(connection, "PRAGMA temp.cache_size=-16384");
      insert = new Query(connection, "REPLACE INTO " + TABLE + " VALUES(?1,?2,?3,?4,?5,?6)");
      select =
          new Query(
              connection,
              "SELECT millis,origin,file,seen FROM %s WHERE value=?1 AND position>=?2 ORDER BY position DESC, file DESC LIMIT %d"
                  .formatted(TABLE, MOST_WRITES));
    }

    void cover(long from, long start, long now) throws SQLException {
      if (last < start) { // also skips what was written since, and is of no use either
        Statements.execute(connection, "DELETE FROM " + TABLE);
        first = from;
        last = from - 1;
        kept = 0;
        added = 0;
      }
      if (from < first) {
        read(from, first - 1);
        first = from;
      }
      if (last < now) {
        trimIfDue();
        read(last + 1, now);
        last = now;
      }
    }

    /** Reads the whole index, so it waits until that has doubled. */
    private void trimIfDue() throws SQLException {
      if (added > Math.max(MIN_GROWTH, kept)) {
        first =
            Math.max(
                first,
                Statements.number(
                    connection, "SELECT position FROM __marmot__event ORDER BY id LIMIT 1"));
        Statements.execute(connection, "DELETE FROM %s WHERE position<%d".formatted(TABLE, first));
        kept = Statements.number(connection, "SELECT count(*) FROM " + TABLE);
        added = 0;
      }
    }

    private void read(long from, long to) throws SQLException {
      between
          .bind(1, from)
          .bind(2, to)
          .forEach(row -> add(row.number(0), row.number(1), row.bytes(2)));
    }

    void add(long position, long file, byte[] bytes) throws SQLException {
      long[] words = new long[bytes.length / Long.BYTES];
      ByteBuffer.wrap(bytes).asLongBuffer().get(words);
      insert.bind(2, position).bind(3, file).bind(5, words[0]);
      int at = Values.HEADER;
      while (at < words.length) {
        insert.bind(4, words[at]).bind(6, words[at + 1]);
        int begin = at + Values.RUN_HEADER;
        at = begin + (int) words[at + 2];
        Arrays.sort(words, begin, at); // neighbours share a page of the index
        for (int i = begin; i < at; i++) {
          insert.bind(1, words[i]).update();
        }
        added += at - begin;
      }
    }
  }
}
