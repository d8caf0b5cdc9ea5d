package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.FileInDoubtException;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.document.HashTable;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the bookkeeping tables say, for the case that the application drops or empties them: tools
 * that begin anew do so to every table of a file. The position is the file's, whatever became of
 * its rows, so the tables come back as they were. Thread-safe.
 *
 * <p>Not known here is what was kept beside the tables: pending writers, held, parked and skipped
 * rows, those that have just moved, and the conflict log. The window of writers begins anew behind
 * the position.
 */
public final class BookkeepingMemory {
  /** A key of {@link #meta}: the rows are not those of the position. */
  public static final String MUST_INSTALL = "must_install";

  /** Another: the position of the earliest snapshot that completes a rollback. */
  public static final String ROLLBACK = "rollback";

  /** Another: the identity that the file had before it was adopted. */
  public static final String FORMER_FILE = "former_file";

  private static final Logger log = LoggerFactory.getLogger(BookkeepingMemory.class);

  private final Map<String, String> meta = new ConcurrentHashMap<>();
  private final InstantSource clock;
  private final AtomicLong newestSeq = new AtomicLong();
  private final AtomicReference<LogRow> checked = new AtomicReference<>(LogRow.NONE);
  private final AtomicLong checkedCookie = new AtomicLong(-1);
  private final CommitEnds commitEnds = new CommitEnds();
  private volatile LogRow captured = LogRow.NONE;
  private volatile @Nullable SchemaRefill schemaRefill;
  private volatile ReplicaState state;
  private volatile Optional<ClusterSettings> settings = Optional.empty();
  private volatile @Nullable Instant dropped;

  private BookkeepingMemory(ReplicaState state, InstantSource clock) {
    this.state = state;
    this.clock = clock;
  }

  public static BookkeepingMemory load(Connection connection, InstantSource clock)
      throws SQLException {
    BookkeepingMemory memory = new BookkeepingMemory(Bookkeeping.load(connection), clock);
    try (Query query = new Query(connection, "SELECT key,value FROM main.__marmot_meta")) {
      query.forEach(row -> memory.meta(row.text(0), row.text(1)));
    }
    return memory;
  }

  public ReplicaState state() {
    return state;
  }

  public void state(ReplicaState now) {
    state = now;
  }

  public void meta(String key, String value) {
    meta.put(key, value);
    if (key.equals(ClusterSettings.KEY)) {
      settings = Optional.of(ClusterSettings.parse(value));
    }
  }

  /** Empty in a cluster of format 3 or earlier. */
  public Optional<ClusterSettings> settings() {
    return settings;
  }

  public Optional<String> meta(String key) {
    return Optional.ofNullable(meta.get(key));
  }

  public void forget(String key) {
    meta.remove(key);
  }

  /** A row of the change log was read. */
  public void seen(long seq) {
    newestSeq.accumulateAndGet(seq, Math::max);
  }

  long newestSeen() {
    return newestSeq.get();
  }

  /** Records the last row of the log in the snapshot of a capture, before anything is sent. */
  public void captured(LogRow newest) {
    seen(newest.seq());
    captured = newest;
  }

  LogRow captured() {
    return captured;
  }

  /** Records the last row of the log and the schema cookie of a state that passed the check. */
  void checked(LogRow newest, long cookie) {
    checkedCookie.accumulateAndGet(cookie, Math::max);
    seen(newest.seq());
    checked.accumulateAndGet(newest, (one, other) -> one.seq() > other.seq() ? one : other);
  }

  /** Whether a check has seen the log end with this row, and the schema have this cookie. */
  public boolean wasChecked(long newest, long cookie) {
    return checked().seq() == newest && checkedCookie() == cookie;
  }

  public CommitEnds commitEnds() {
    return commitEnds;
  }

  public LogRow checked() {
    return Objects.requireNonNull(checked.get());
  }

  public long checkedCookie() {
    return checkedCookie.get();
  }

  /** Writes the known schema back into emptied tables, in the transaction of the refill. */
  @FunctionalInterface
  public interface SchemaRefill {
    void write(Connection connection) throws SQLException;
  }

  /** Call once where schema changes replicate, after the known schema is in the file. */
  public void refillSchemaWith(SchemaRefill refill) {
    schemaRefill = refill;
  }

  boolean hasSchema() {
    return schemaRefill != null;
  }

  /** A change log that is made anew begins behind this: no number is ever given again. */
  public long seqFloor() {
    return Math.max(newestSeq.get(), state.newestOwnSeq());
  }

  /** When the application dropped or emptied tables of Marmot's last; empty when it never did. */
  public Optional<Instant> dropped() {
    return Optional.ofNullable(dropped);
  }

  /**
   * Creates the tables again if one is missing, and refills them if they were emptied. Outside a
   * transaction.
   *
   * @param schema its last known version
   * @throws FileInDoubtException when the file was restored from a copy instead
   */
  public void restore(Connection connection, long schema) throws SQLException {
    if (Bookkeeping.missing(connection) == 0) {
      // Only a live file is ever checked. In its private copies Marmot cuts the log itself.
      if (checkedCookie() >= 0) {
        refill(connection);
      }
      return;
    }
    var unused =
        Waiting.immediately(
            connection,
            "recreate Marmot's tables",
            () -> {
              long missing = Bookkeeping.missing(connection);
              if (missing > 0) {
                checkDropped(connection, missing, schema);
                Bookkeeping.createTables(connection);
                dropLog(connection);
                restoreAll(connection);
              }
              return true;
            });
  }

  /** Whether all tables exist that a {@link SetBackCheck} reads. */
  public static boolean hasTables(Connection connection) throws SQLException {
    return Bookkeeping.missing(connection) == 0 && OwnTable.CHANGE_LOG.exists(connection);
  }

  /**
   * Refills the tables if the application emptied any. Outside a transaction.
   *
   * @throws FileInDoubtException when the file was restored from an older copy instead
   */
  public void refill(Connection connection) throws SQLException {
    if (!isEmptied(connection)) {
      return;
    }
    var unused =
        Waiting.immediately(
            connection,
            "refill Marmot's tables",
            () -> {
              if (isEmptied(connection)) {
                refillAll(connection);
              }
              return true;
            });
  }

  private boolean isEmptied(Connection connection) throws SQLException {
    if (!hasTables(connection)) {
      return false;
    }
    try (SetBackCheck check = new SetBackCheck(connection, this)) {
      return check.findsEmptied();
    }
  }

  private void refillAll(Connection connection) throws SQLException {
    LogRow newest = LogRefill.run(connection, seqFloor());
    SchemaRefill schema = schemaRefill;
    if (schema != null) {
      schema.write(connection);
    }
    // A new cookie makes each connection read the log and the schema again.
    long cookie = Statements.number(connection, "PRAGMA main.schema_version") + 1;
    Statements.execute(connection, "PRAGMA main.schema_version=" + cookie);
    restoreAll(connection);
    // Before the commit: the application may empty the log right after it.
    checked(newest, cookie);
  }

  /**
   * Each DROP and CREATE counts in the version of the schema. The backup API counts once, whatever
   * it takes away and brings; so does a tool that wipes the schema, but then nothing is there, or
   * only Marmot's own views.
   */
  private static void checkDropped(Connection connection, long missing, long schema)
      throws SQLException {
    long changes = Statements.number(connection, "PRAGMA main.schema_version") - schema;
    long there =
        Statements.number(
            connection,
            "SELECT count(*) FROM main.sqlite_master WHERE sql IS NOT NULL AND name NOT LIKE"
                + " 'sqlite_%' AND NOT (type='view' AND name GLOB '__marmot_*')");
    if (missing > changes && there >= changes) {
      throw new FileInDoubtException(
          "the content of the SQLite file was replaced as a whole (as .restore does)");
    }
  }

  private void restoreAll(Connection connection) throws SQLException {
    ReplicaState known = state;
    ReplicaState anew =
        new ReplicaState(
            known.term(),
            known.position(),
            known.file(),
            known.schemaVersion(),
            known.last(),
            known.minEpoch(),
            known.position() + 1,
            known.writers());
    try (Bookkeeping books = Bookkeeping.open(connection);
        Query place =
            new Query(
                connection, "INSERT OR REPLACE INTO main.__marmot_state VALUES(0,?1,?2,?3,?4,?5)");
        Query value =
            new Query(connection, "INSERT OR REPLACE INTO main.__marmot_meta VALUES(?1,?2)")) {
      var unused =
          place
              .bind(1, anew.term())
              .bind(2, anew.position())
              .bind(3, anew.file())
              .bind(4, anew.schemaVersion())
              .bind(5, anew.windowStart())
              .update();
      for (Map.Entry<Integer, LastApplied> last : anew.last().entrySet()) {
        books.save(last.getKey(), last.getValue());
      }
      for (Map.Entry<Integer, Long> epoch : anew.minEpoch().entrySet()) {
        books.saveEpoch(epoch.getKey(), epoch.getValue());
      }
      for (Map.Entry<String, String> entry : meta.entrySet()) {
        var unusedToo = value.bind(1, entry.getKey()).bind(2, entry.getValue()).update();
      }
      if (anew.writers().number() > 0) {
        StoredTerm.save(connection, anew.writers());
      }
      books.forgetWritersBelow(anew.windowStart());
    }
    // Whoever takes the write lock next must see it.
    state = anew;
    dropped = clock.instant();
    log.atWarn()
        .addKeyValue("position", anew.position())
        .log("tables of marmot were dropped or emptied, and are restored; all rows are sent again");
  }

  /**
   * Without it the hooks log every row anew, and that is due: what was kept away from them is
   * unknown.
   */
  private void dropLog(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      boolean there =
          Statements.number(
                  connection,
                  "SELECT count(*) FROM main.sqlite_master WHERE name='__marmot_change_log'")
              > 0;
      if (there) {
        seen(ChangeLog.newest(connection));
        statement.execute("DROP TABLE main.__marmot_change_log");
      }
      HashTable.invalidate(connection);
    }
  }

  /** Whether rows may differ from the order log without being pending. */
  public boolean awaitsSnapshot() {
    return meta(MUST_INSTALL).isPresent() || meta(ROLLBACK).isPresent();
  }

  public MergePhase phase() {
    return meta(MergePhase.KEY).map(MergePhase::parse).orElse(MergePhase.NONE);
  }
}
