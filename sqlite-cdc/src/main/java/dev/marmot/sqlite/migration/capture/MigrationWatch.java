package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.capture.patch.BeforeImages;
import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.ApplicationTransactions;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.db.WriteTurn;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.SchemaGate;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.document.HashTable;
import dev.marmot.sqlite.file.document.WalRowids;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.file.triggers.TriggerMarker;
import dev.marmot.sqlite.migration.capture.Quiet.Extent;
import dev.marmot.sqlite.migration.capture.Recognised.Rows;
import dev.marmot.sqlite.schema.DatabaseSchema;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that an application changes the schema of its file, waits until it is through, and makes
 * a schema change of it. Thread-safe: whoever wants to capture or apply rows asks first.
 */
public final class MigrationWatch implements SchemaGate, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MigrationWatch.class);

  /** So many looks at a schema that is being changed fit into the gap. */
  private static final int LOOKS = 25;

  private final Connection connection;

  private final Hooks hooks;
  private final BookkeepingMemory memory;
  private final Pin pin;
  private final PinKeeper keeper;
  private final StoreOptions options;
  private final SchemaPace pace;

  private final ApplicationTransactions application;
  private final RandomGenerator random = new SecureRandom();

  private final ReentrantLock lock = new ReentrantLock();
  private final AtomicInteger unwatchedRebuilds = new AtomicInteger();
  private volatile KnownFile known;
  private @Nullable Expected uncommitted;
  private volatile long settledVersion = -1;
  private volatile boolean adopting;
  private volatile @Nullable Quiet quiet;
  private @Nullable WriteTurn turn;

  private volatile @Nullable BeforeImages beforeImages;

  /** As they were when the schema was last seen to be the known one. */
  private @Nullable TableDefinitions definitions;

  private record Expected(KnownFile file, TableDefinitions definitions) {}

  private MigrationWatch(
      Connection connection,
      Hooks hooks,
      BookkeepingMemory memory,
      DatabaseFile file,
      BooleanSupplier sound,
      StoreOptions options)
      throws SQLException {
    this.connection = connection;

    this.hooks = hooks;
    this.memory = memory;
    this.options = options;

    this.pace = options.schema().orElseThrow();
    this.application = ApplicationTransactions.of(connection);
    Statements.trustRows(connection);

    Optional<KnownFile> before = SchemaMemory.load(connection);
    this.known = before.isPresent() ? before.get() : Recognition.saveFirst(connection, options);

    this.pin = Pin.open(file); // last: nothing fails with it open
    this.keeper = new PinKeeper(options.name(), pin, () -> known.header(), sound);
    application.discountSnapshot(count -> pin.otherReadLocks(known.header(), count));
  }

  /** Call once. The keeper comes first: a checkpoint that has the write lock waits for the pin. */
  public void begin() throws SQLException {
    if (options.keeps(SchemaRule.PIN_IS_RENEWED)) {
      keeper.start(pace.scheduler());
    }

    var unused = pin.renew(known.header());
  }

  /**
   * Connects to a file that has Marmot's tables; holds nothing before {@link #begin}.
   *
   * @param hooks leave it to others to find the rows that nobody logged
   * @param sound whether a checkpoint may write into the file; throws when that is in doubt
   * @param options with a {@link StoreOptions#schema}
   */
  public static MigrationWatch open(
      DatabaseFile file,
      Hooks hooks,
      BookkeepingMemory memory,
      BooleanSupplier sound,
      StoreOptions options)
      throws SQLException {
    Connection own = file.connect();
    try {
      return new MigrationWatch(own, hooks, memory, file, sound, options);
    } catch (SQLException | RuntimeException e) {
      own.close();
      throw e;
    }
  }

  /**
   * The same for the origin's thread, without reading the file when nothing was committed.
   *
   * @param version changes with every commit
   */
  public void awaitSettled(long version) {
    if (version != settledVersion) {
      awaitSettled();
      settledVersion = version;
    }
  }

  @Override
  public void awaitSettled() {
    try {
      while (!settled()) {
        pace.scheduler().sleep(pace.gap().dividedBy(LOOKS));
      }
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("look at the schema", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SqliteReplicationException(
          "cannot continue: interrupted while the application changes the schema; start again", e);
    }
  }

  /** What is known of the file; its last pending changes are to be sent. */
  @Override
  public KnownFile known() {
    return known;
  }

  /** How many captured changes have rebuilt a table whose former rows were not known. */
  public int unwatchedRebuilds() {
    return unwatchedRebuilds.get();
  }

  /** Counts one that an earlier process may have captured. */
  public void suspectUnwatchedRebuild() {
    unwatchedRebuilds.incrementAndGet();
  }

  /** For how long the schema has not been the known one; zero when it is. */
  public Duration changingFor() {
    Quiet seen = quiet;
    return seen == null
        ? Duration.ZERO
        : Duration.between(seen.begun(), options.steadyClock().instant());
  }

  /**
   * Looks at the file, and goes on with what is to be done when its schema is another one. Returns
   * at once while another thread does it, which takes as long as comparing the changed tables.
   *
   * @return whether the schema is the known one. If not, rows must be neither captured nor applied:
   *     some of its tables may be half filled
   */
  public boolean settled() throws SQLException {
    return !adopting && look(false);
  }

  @Override
  public void lock() {
    pace.scheduler().beforeLock();
    lock.lock();
  }

  @Override
  public void expect(KnownFile next, Connection transaction) throws SQLException {
    application.confirmApply();
    // That connection has parsed the schema already.
    uncommitted = new Expected(next, TableDefinitions.read(transaction));
  }

  @Override
  public void committed() throws SQLException {
    if (uncommitted != null) {
      known = uncommitted.file();
      definitions = uncommitted.definitions();
    }
    if (!adopting && options.keeps(SchemaRule.PIN_IS_RENEWED)) {
      var unused = look(true);
    }
  }

  @Override
  public void unlock() {
    uncommitted = null;
    lock.unlock();
  }

  @Override
  public void movePin() {
    if (!adopting && options.keeps(SchemaRule.PIN_IS_RENEWED)) {
      PinKeeper.move(pin, known.header());
    }
  }

  private boolean look(boolean wrote) throws SQLException {
    lock.lock();
    try {
      return lookLocked(wrote);
    } finally {
      lock.unlock();
    }
  }

  private boolean lookLocked(boolean wrote) throws SQLException {
    keeper.wake();
    Header now = wrote ? pin.renewAfterOwnWrite(known.header()) : pin.renew(known.header());
    if (now.equals(known.header())) {
      quiet = null;
      turn = null;
      rememberDefinitions();
      return true;
    }
    if (!isQuiet(now)) {
      return false;
    }
    WriteTurn waiting = turn == null ? application.turn(true) : turn;
    turn = waiting;
    if (!waiting.hasCome()) {
      return false;
    }
    adopting = true;
    try {
      boolean hooked =
          Objects.requireNonNull(quiet).extent() == Extent.VIEWS_ONLY || hasAllTriggers();
      if (hooked ? !adopt(now::equals) : !hook(waiting) || !adopt(header -> true)) {
        return false;
      }
    } finally {
      adopting = false;
    }
    quiet = null;
    turn = null;
    return pin.renew(known.header()).equals(known.header());
  }

  private void rememberDefinitions() throws SQLException {
    if (definitions == null || !definitions.header().equals(known.header())) {
      TableDefinitions read = TableDefinitions.read(connection);
      if (Header.read(connection).equals(known.header())) {
        definitions = read;
      }
    }
  }

  /** Whether the changed schema has stood still for long enough. */
  private boolean isQuiet(Header now) throws SQLException {
    Instant time = options.steadyClock().instant();
    Quiet seen = quiet;
    if (seen == null || !seen.header().equals(now)) {
      TableDefinitions read = TableDefinitions.read(connection);
      Extent extent = extent(read);
      int shape = read.shape();
      seen =
          seen == null ? Quiet.begin(now, extent, shape, time) : seen.saw(now, extent, shape, time);
      quiet = seen;
    }
    boolean awaited = application.holdsUpClients(seen.clientsPatience());
    // Half a rebuild costs a single writer only bytes. Among several it would drop others' rows.
    // The clients' time counts, since a new change often precedes the sending of the captured one.
    boolean over =
        !options.keeps(SchemaRule.QUIET_TIME)
            || seen.over(time, pace.gap(), awaited)
            || (application.holdsUpClients(Quiet.MOST_IF_AWAITED)
                && memory.state().writers().hasOneWriter());
    if (!over) {
      turn = null;
    }
    return over;
  }

  private Extent extent(TableDefinitions now) throws SQLException {
    if (definitions != null && definitions.hasSameTablesAs(now)) {
      return Extent.VIEWS_ONLY;
    }
    Set<String> former = definitions == null ? Set.of() : definitions.tables();
    Extent extent = Counterparts.extent(known.schema(), now.tables(), former, connection);
    boolean onlyAdded = definitions != null && now.objects().containsAll(definitions.objects());
    return extent != Extent.SIMILAR_TABLES || (onlyAdded && memory.state().writers().hasOneWriter())
        ? extent
        : Extent.UNFINISHED_REBUILD;
  }

  /** As after {@code ADD COLUMN}. No write transaction has to wait for its turn then. */
  private boolean hasAllTriggers() throws SQLException {
    DatabaseSchema schema = hooks.read(connection).schema();
    return BookkeepingMemory.hasTables(connection)
        && TriggerMarker.recreated(connection).isEmpty()
        && hooks.current(connection, schema)
        && !HashTable.isMissing(connection, schema);
  }

  /** From here on all writes are logged; false while the application has the lock, or migrates. */
  private boolean hook(WriteTurn waiting) throws SQLException {
    try {
      memory.restore(connection, known.header().cookie());
      if (!OwnTable.CHANGE_LOG.exists(connection)) {
        var unused = hooks.install(connection, true, memory.seqFloor());
      }
      return waiting.write(connection, "install the triggers", this::hookIfQuiet);
    } catch (SQLException e) {
      Waiting.orThrow(e, "install the triggers");
      return false;
    }
  }

  /** In a write transaction, which may have waited for the next step of a migration. */
  private boolean hookIfQuiet() throws SQLException {
    if (!isQuiet(Header.read(connection)) || !OwnTable.CHANGE_LOG.exists(connection)) {
      return false;
    }
    DatabaseSchema schema = hooks.adopt(connection).schema();
    HashTable.createIfMissing(connection, schema);

    return true;
  }

  /**
   * Compares without a lock, then writes only keys; false when the schema moved on meanwhile.
   *
   * @param hooked whether all tables have their triggers under this header
   */
  private boolean adopt(Predicate<Header> hooked) throws SQLException {
    try (DifferingKeys differing = new DifferingKeys(connection)) {
      Recognised file = keeper.compare(connection, () -> recognise(differing)).orElse(null);
      if (file == null || !hooked.test(file.header())) {
        return false;
      }
      Optional<KnownFile> adopted =
          application
              .turn(true)
              .write(
                  connection,
                  "capture the schema change",
                  () ->
                      Header.read(connection).equals(file.header())
                          ? Optional.of(
                              new SchemaAdoption(
                                      connection,
                                      options,
                                      file,
                                      differing,
                                      beforeImages != null && beforeImages.isActive())
                                  .write(known, memory.seqFloor(), random::nextLong))
                          : Optional.empty());
      if (adopted.isEmpty()) {
        return false;
      }
      log.atInfo()
          .addKeyValue("changes", adopted.get().pending().size() - known.pending().size())
          .log("schema change captured");
      if (file.tables().stream().anyMatch(it -> it.rebuilt() && it.rows() == Rows.UNCERTAIN)) {
        unwatchedRebuilds.incrementAndGet();
      }
      known = adopted.get();
      rememberDefinitions();
      return true;
    }
  }

  private Recognised recognise(DifferingKeys differing) throws SQLException {
    Statements.execute(connection, "BEGIN");
    try (Recognition recognition =
            new Recognition(known, pin.before(), connection, options, differing);
        MirrorTables mirror = mirror()) {
      Recognised found = recognition.run(mirror);
      Statements.execute(connection, "COMMIT");
      return found;
    } finally {
      Waiting.undo(connection);
    }
  }

  /**
   * Takes the place of a missing read snapshot, unless the file's rows are not those of its
   * position.
   */
  private MirrorTables mirror() throws SQLException {
    BeforeImages images = beforeImages;
    boolean usable =
        pin.before().isEmpty()
            && !memory.state().writers().hasOneWriter()
            && memory.dropped().isEmpty()
            && !memory.awaitsSnapshot();
    return new MirrorTables(images != null && usable ? images.mirror() : null, connection, known);
  }

  /** Has the log read before the read snapshot moves on. */
  public void protect(WalRowids wal, BeforeImages images) {

    beforeImages = images;
    pin.avoidGapsIf(images::needsHandover);
    pin.protect(wal);
  }

  /** Stops advancing the read snapshot. */
  public void retire() {
    keeper.close();
  }

  @Override
  public void close() throws SQLException {
    lock.lock();
    try (connection) {
      keeper.close();
      pin.close();
    } finally {
      lock.unlock();
    }
  }
}
