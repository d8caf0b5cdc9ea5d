package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.HeldBackRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The rows of this file that are too large to be sent. Confined to the origin thread, except for
 * {@link #count}.
 *
 * <p>The change log keeps the newest row of each such key, whatever change sets cover it, so the
 * key stays pending: foreign images are kept away from it, and a copy for another node leaves it
 * out. Written again, the key is logged anew, as always; then the row is looked at again.
 */
public final class HeldBack implements AutoCloseable {
  private static final int MOST_LISTED = 500;

  private final Connection connection;
  private final InstantSource clock;
  private final Query add;
  private final Query remove;
  private final Query size;
  private volatile int count;

  private HeldBack(Connection connection, InstantSource clock) throws SQLException {
    this.connection = connection;
    this.clock = clock;
    add = adding(connection);
    remove = new Query(connection, "DELETE FROM main.__marmot_held_back WHERE tbl=?1 AND k=?2");
    size = new Query(connection, "SELECT count(*) FROM main.__marmot_held_back");
  }

  private static Query adding(Connection connection) throws SQLException {
    return new Query(
        connection, "INSERT OR REPLACE INTO main.__marmot_held_back VALUES(?1,?2,?3,?4,?5)");
  }

  /** Notes a row in the present transaction. */
  public static void add(Connection connection, Entry entry, InstantSource clock)
      throws SQLException {
    try (Query adding = adding(connection)) {
      add(adding, entry, clock);
    }
  }

  private static void add(Query adding, Entry entry, InstantSource clock) throws SQLException {
    adding
        .bind(1, entry.table())
        .bind(2, entry.key())
        .bind(3, entry.seq())
        .bind(4, entry.bytes())
        .bind(5, clock.millis())
        .update();
  }

  /** Logs all of them again, since the limit may be another one now. */
  static HeldBack open(Connection connection, InstantSource clock) throws SQLException {
    HeldBack heldBack = new HeldBack(connection, clock);
    if (heldBack.any()) {
      ChangeLog.logAgain(connection);
    }
    heldBack.count = (int) heldBack.size.number(0);
    return heldBack;
  }

  /** The largest of them, largest first; on any connection. */
  public static List<HeldBackRow> list(Connection connection, DatabaseSchema schema)
      throws SQLException {
    Map<Long, TableSchema> tables = new HashMap<>();
    schema.all().forEach(table -> tables.put(table.id(), table));
    List<HeldBackRow> rows = new ArrayList<>();
    try (ChangeLog log = ChangeLog.open(connection, schema);
        Query query =
            new Query(
                connection,
                "SELECT tbl,k,seq,bytes,time FROM main.__marmot_held_back"
                    + " WHERE seq IN (SELECT seq FROM main.__marmot_change_log)"
                    + " ORDER BY bytes DESC LIMIT "
                    + MOST_LISTED)) {
      query.forEach(
          row -> {
            TableSchema table = tables.get(row.number(0));
            if (table != null) {
              List<SqliteValue> key = log.keyAt(row.number(2), RowReader.keyArity(table));
              long hash = new CanonicalKey(table, schema.encoding()).keyHash(row.bytes(1));
              RowImage image = new RowImage(table.shape(), key, List.of(), true, false, hash);
              rows.add(new HeldBackRow(image, row.number(3), row.number(4)));
            }
          });
    }
    return rows;
  }

  /** {@link RowImage#keyHash} of each of them; on any connection. */
  public static Set<Long> keyHashes(Connection connection, DatabaseSchema schema)
      throws SQLException {
    Map<Long, Long> identities = new HashMap<>();
    schema.all().forEach(table -> identities.put(table.id(), table.identity()));
    Set<Long> hashes = new HashSet<>();
    try (Query query =
        new Query(
            connection,
            "SELECT tbl,k FROM main.__marmot_held_back"
                + " WHERE seq IN (SELECT seq FROM main.__marmot_change_log)")) {
      query.forEach(
          row -> {
            Long identity = identities.get(row.number(0));
            if (identity != null) {
              hashes.add(CanonicalKey.keyHash(identity, row.bytes(1)));
            }
          });
    }
    return hashes;
  }

  /** Whether there are any; asked inside a transaction. */
  boolean any() throws SQLException {
    count = (int) size.number(0); // a rollback may have removed them
    return count > 0;
  }

  /** How many there are. Thread-safe. */
  int count() {
    return count;
  }

  /**
   * What a capture has found out.
   *
   * @param withdrawn rows that are about to be sent as gone. They are logged again, so that what
   *     was captured does not cover them: their keys stay pending
   */
  record Notes(List<Entry> tooLarge, List<Entry> withdrawn, List<Entry> fits) {
    Notes() {
      this(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    }
  }

  /** Notes what is too large, and forgets what is not any more. Outside a transaction. */
  void save(Notes notes) throws SQLException {
    if (notes.tooLarge().isEmpty() && notes.withdrawn().isEmpty() && notes.fits().isEmpty()) {
      return;
    }
    count =
        Waiting.immediately(
            connection,
            "note rows that are too large",
            () -> {
              for (Entry entry : notes.tooLarge()) {
                add(add, entry, clock);
              }
              for (Entry entry : notes.withdrawn()) {
                add(add, entry.at(ChangeLog.copy(connection, entry.seq())), clock);
              }
              for (Entry entry : notes.fits()) {
                remove.bind(1, entry.table()).bind(2, entry.key()).update();
              }
              return (int) size.number(0);
            });
  }

  @Override
  public void close() throws SQLException {
    add.close();
    remove.close();
    size.close();
  }

  /**
   * A row of this file.
   *
   * @param table its number in the change log
   * @param key canonical
   * @param seq the change log's newest row about it
   */
  @SuppressWarnings("ArrayRecordComponent") // never changed nor compared
  public record Entry(long table, byte[] key, long seq, long bytes) {
    private Entry at(long newSeq) {
      return new Entry(table, key, newSeq, bytes);
    }
  }
}
