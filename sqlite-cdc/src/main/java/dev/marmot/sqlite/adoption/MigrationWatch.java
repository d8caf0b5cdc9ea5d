package dev.marmot.sqlite.adoption;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.adoption.Following.Followed;
import dev.marmot.sqlite.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.bookkeeping.SchemaPace;
import dev.marmot.sqlite.bookkeeping.SchemaRule;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.conversion.Preparation;
import dev.marmot.sqlite.conversion.ReportingWriter;
import dev.marmot.sqlite.db.Checkpoints;
import dev.marmot.sqlite.db.DatabaseFile;
import dev.marmot.sqlite.db.SqliteReplicationException;
import dev.marmot.sqlite.db.Statements;
import dev.marmot.sqlite.db.Waiting;
import dev.marmot.sqlite.hooks.Hooks;
import dev.marmot.sqlite.keys.KeyReservation;
import dev.marmot.sqlite.migration.FileSchema;
import dev.marmot.sqlite.schema.DatabaseSchema;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that an application changes the schema of its file, waits until it is through, and makes
 * a schema change of it. Thread-safe: whoever wants to capture or apply rows asks first.
 */
public final class MigrationWatch implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MigrationWatch.class);

  /** So many looks at a schema that is being changed fit into the gap. */
  private static final int LOOKS = 25;

  private final Connection connection;

  /** The applier's, on whose thread the changes of others are followed. */
  private final Connection following;

  private final Hooks hooks;
  private final BookkeepingMemory memory;
  private final Pin pin;
  private final PinKeeper keeper;
  private final StoreOptions options;
  private final SchemaPace pace;
  private final RandomGenerator random = new SecureRandom();
  private final ReportingWriter writer;
  private volatile KnownFile known;
  private @Nullable KnownFile uncommitted;
  private volatile boolean adopting;
  private volatile @Nullable Quiet quiet;

  private MigrationWatch(
      Connection connection,
      Connection following,
      Hooks hooks,
      BookkeepingMemory memory,
      DatabaseFile file,
      BooleanSupplier sound,
      StoreOptions options)
      throws SQLException {
    this.connection = connection;
    this.following = following;
    this.hooks = hooks;
    this.memory = memory;
    this.options = options;
    this.pace = options.schema().orElseThrow();
    Statements.trustRows(connection);
    Statements.trustRows(following);
    Optional<KnownFile> before = SchemaMemory.load(connection);
    this.known = before.isPresent() ? before.get() : SchemaMemory.begin(connection, options);
    this.writer = new ReportingWriter(this::write, Checkpoints.of(following, this::movePin));
    this.pin = Pin.open(file); // last: nothing fails with it open
    this.keeper = new PinKeeper(options.name(), pin, () -> known.header(), sound);
  }

  /** Call once. The keeper comes first: a checkpoint that has the write lock waits for the pin. */
  public void begin() throws SQLException {
    if (options.keeps(SchemaRule.PIN_IS_RENEWED)) {
      keeper.start();
    }
    Preparation.clean(following, writer, pace.longestLock());
    writer.end();
    var unused = pin.renew(known.header());
  }

  /**
   * Connects to a file that has Marmot's tables; holds nothing before {@link #begin}.
   *
   * @param following through which rows are applied; it stays the caller's
   * @param hooks leave it to others to find the rows that nobody logged
   * @param sound whether a checkpoint may write into the file; throws when that is in doubt
   * @param options with a {@link StoreOptions#schema}
   */
  public static MigrationWatch open(
      DatabaseFile file,
      Connection following,
      Hooks hooks,
      BookkeepingMemory memory,
      BooleanSupplier sound,
      StoreOptions options)
      throws SQLException {
    Connection own = file.connect();
    try {
      return new MigrationWatch(own, following, hooks, memory, file, sound, options);
    } catch (SQLException | RuntimeException e) {
      own.close();
      throw e;
    }
  }

  /**
   * Does ordered schema changes to the file, unless it has them. Waits while the application is
   * changing the schema itself.
   *
   * @return whether the rows were written with it: not if applications see no difference
   */
  @CanIgnoreReturnValue
  public boolean follow(OrderedSchema ordered, Optional<MigrationRows> rows) {
    OrderedSchema change = SchemaFollower.exact(ordered);
    return follow(before -> before.behind(change), change, file -> file.follow(change), rows);
  }

  /** Takes over the ordered schema of a snapshot, before its rows. */
  public void follow(Connection snapshot, long position) throws SQLException {
    KnownFile theirs = SchemaMemory.ofSnapshot(snapshot);
    List<SchemaHistory.Made> history = SchemaHistory.newest(snapshot, SchemaHistory.MOST);
    OrderedSchema change = new OrderedSchema(List.of(), 0, position, position);
    follow(
        before -> before.behind(theirs),
        change,
        file -> {
          SchemaHistory.replace(following, history);
          return file.follow(theirs.ordered(), change);
        },
        Optional.empty());
  }

  /**
   * Tries again to create what this file lacks of its schema.
   *
   * @param position where the file stands
   */
  public void complete(long position) {
    OrderedSchema nothing = new OrderedSchema(List.of(), 0, position, position);
    follow(
        KnownFile::schema,
        nothing,
        file -> file.follow(known.ordered(), nothing),
        Optional.empty());
  }

  /**
   * Changes the file's schema.
   *
   * @param next what it becomes
   * @param by what the conflict log is to name
   */
  @CanIgnoreReturnValue
  private boolean follow(
      Function<KnownFile, FileSchema> next,
      OrderedSchema by,
      Following change,
      Optional<MigrationRows> rows) {
    Followed done = Followed.NOT_YET;
    while (done == Followed.NOT_YET) {
      awaitSettled();
      try {
        Preparation.clean(following, writer, pace.longestLock()); // what a failure has left
        KnownFile before = known;
        Beforehand prepared =
            Beforehand.of(following, writer, options, before.schema(), next.apply(before), by);
        done = tryToFollow(change, prepared, rows);
        Preparation.clean(following, writer, pace.longestLock());
      } catch (SQLException e) {
        throw SqliteReplicationException.cannot("change the schema", e);
      } finally {
        writer.end();
      }
    }
    return done == Followed.WITH_ROWS;
  }

  /** Makes or removes tables of Marmot's own: the schema stays the known one. */
  private synchronized <T> T write(String what, Waiting.Action<T> action) throws SQLException {
    KnownFile before = known;
    List<KnownFile> after = new ArrayList<>(1);
    T result =
        Waiting.immediately(
            following,
            what,
            () -> {
              boolean asKnown = Header.read(following).equals(before.header());
              T made = action.run();
              if (asKnown) {
                after.add(before.with(Header.read(following)));
                SchemaMemory.save(following, after.get(0));
              }
              return made;
            });
    for (KnownFile now : after) {
      known = now;
      var unused = pin.renewAfterOwnWrite(now.header());
    }
    return result;
  }

  private synchronized Followed tryToFollow(
      Following change, Beforehand prepared, Optional<MigrationRows> rows) throws SQLException {
    Waiting.lock(following, "change the schema");
    try {
      if (!Header.read(following).equals(known.header())
          || !prepared.tables().isFor(known.schema())) {
        return Followed.NOT_YET;
      }
      KnownFile next = change.run(new SchemaFollower(following, hooks, options, known, prepared));
      if (rows.isPresent()
          && !next.header().equals(known.header())
          && options.keeps(SchemaRule.SCHEMA_COMES_WITH_ROWS)) {
        uncommitted = next;
        rows.get().commit(known.schema());
        return Followed.WITH_ROWS;
      }
      Statements.execute(following, "COMMIT");
      known = next;
      var unused = pin.renewAfterOwnWrite(known.header());
      return Followed.ALONE;
    } finally {
      uncommitted = null;
      Waiting.undo(following);
    }
  }

  /** Waits until the application is through with changing the schema. */
  public void awaitSettled() {
    try {
      while (!settled()) {
        Thread.sleep(pace.gap().toMillis() / LOOKS); // nobody tells when a migration is over
      }
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("look at the schema", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SqliteReplicationException(
          "cannot go on: interrupted while the application changes the schema; start again", e);
    }
  }

  /** What is known of the file; its last pending changes are to be sent. */
  public KnownFile known() {
    return known;
  }

  /** How long a schema change of another node may keep the application from writing. */
  public Duration longestLock() {
    return pace.longestLock();
  }

  /** How far a long change that others made is here; empty when there is none. */
  public String converting() {
    return writer.now();
  }

  /** For how long the schema has not been the known one; zero when it is. */
  public Duration changingFor() {
    Quiet seen = quiet;
    return seen == null ? Duration.ZERO : Duration.between(seen.begun(), options.clock().instant());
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

  /** The same right after Marmot itself has committed rows, before anybody else looks. */
  public boolean settledAfterOwnWrite() throws SQLException {
    if (uncommitted != null) {
      known = uncommitted;
    }
    return !adopting && options.keeps(SchemaRule.PIN_IS_RENEWED) && look(true);
  }

  /** Moves the pin on without waiting for its keeper. */
  public void movePin() {
    if (!adopting && options.keeps(SchemaRule.PIN_IS_RENEWED)) {
      PinKeeper.move(pin, known.header());
    }
  }

  private synchronized boolean look(boolean wrote) throws SQLException {
    keeper.wake();
    Header now = wrote ? pin.renewAfterOwnWrite(known.header()) : pin.renew(known.header());
    if (now.equals(known.header())) {
      quiet = null;
      return true;
    }
    Instant time = options.clock().instant();
    Quiet before = quiet;
    Quiet seen = before == null ? Quiet.begin(now, time) : before.saw(now, time);
    quiet = seen;
    if (options.keeps(SchemaRule.QUIET_TIME)
        && !seen.over(time, pace.gap(), Counterparts.unfinished(known.schema(), connection))) {
      return false;
    }
    adopting = true;
    try {
      if (!hook() || !adopt()) {
        return false;
      }
    } finally {
      adopting = false;
    }
    quiet = null;
    return pin.renew(known.header()).equals(known.header());
  }

  /** From here on all writes are logged; false while the application has the lock. */
  private boolean hook() throws SQLException {
    try {
      memory.restore(connection, known.header().cookie());
      DatabaseSchema schema = hooks.install(connection, true, memory.seqFloor()).schema();
      // A table that was made anew goes on behind its largest key, which belongs to any node.
      // Comparing its rows may take long, and the application inserts others meanwhile.
      if (options.keysOf().isPresent()) {
        KeyReservation.once(
            connection, options.keysOf().get(), schema, memory.state().minEpoch().keySet());
      }
      return true;
    } catch (SQLException e) {
      Waiting.orThrow(e, "install the hooks");
      return false;
    }
  }

  /** Compares without a lock, then writes only keys; false when the schema moved on meanwhile. */
  private boolean adopt() throws SQLException {
    try (DifferingKeys differing = new DifferingKeys(connection)) {
      Recognised file;
      synchronized (pin) { // its keeper would move it when the header has its former numbers again
        file = recognise(differing);
      }
      Optional<KnownFile> adopted =
          Waiting.immediately(
              connection,
              "adopt the changed schema",
              () ->
                  Header.read(connection).equals(file.header())
                      ? Optional.of(
                          new SchemaAdoption(connection, options, file, differing)
                              .write(known, random::nextLong))
                      : Optional.empty());
      if (adopted.isEmpty()) {
        return false;
      }
      log.atInfo()
          .addKeyValue("changes", adopted.get().pending().size() - known.pending().size())
          .log("changed schema adopted");
      known = adopted.get();
      return true;
    }
  }

  private Recognised recognise(DifferingKeys differing) throws SQLException {
    Statements.execute(connection, "BEGIN");
    try (Recognition recognition =
        new Recognition(known, pin.before(), connection, options, differing)) {
      return recognition.run();
    } finally {
      Statements.execute(connection, "COMMIT");
    }
  }

  @Override
  public synchronized void close() throws SQLException {
    keeper.close();
    try (connection) {
      pin.close();
    }
  }
}
