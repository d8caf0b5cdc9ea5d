package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.FileFaults;
import dev.marmot.sqlite.FileInDoubtException;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RolledBack;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.StoredWriters;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Outlook;
import dev.marmot.sqlite.apply.PreparedMigration;
import dev.marmot.sqlite.apply.install.InstallTransaction;
import dev.marmot.sqlite.apply.install.Restoration;
import dev.marmot.sqlite.apply.snapshot.Adoption;
import dev.marmot.sqlite.apply.snapshot.CopyKind;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.capture.CommitWatch;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.capture.watch.FileStamp;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.LaterWrites;
import dev.marmot.sqlite.file.bookkeeping.SetBackCheck;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.bookkeeping.StoredReferences;
import dev.marmot.sqlite.file.content.Reading;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.file.triggers.KeyBlocks;
import dev.marmot.sqlite.file.triggers.StandbyTrigger;
import dev.marmot.sqlite.machine.ReplicaStore;
import dev.marmot.sqlite.migration.apply.SchemaTarget;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The replica store on the application's SQLite file. Thread-safe as {@link ReplicaStore} says:
 * apply belongs to one thread, capture to another, the rest to any.
 *
 * <p>While it is open, it holds connections to the file, so that no application is the last to
 * close it and deletes the WAL.
 */
public final class SqliteReplicaStore implements ReplicaStore {

  private final StoreOptions options;
  private final Path database;
  private final CurrentFile file;
  private final KeptView kept;
  private @Nullable CommitWatch watch;

  private SqliteReplicaStore(StoreOptions options, Path database, CurrentFile file) {
    this.options = options.following(() -> file.sides().memory().settings());
    this.database = database;
    this.file = file;
    this.kept = new KeptView(file, this.options);
  }

  /**
   * Opens a file that the application has made, switches it to WAL mode, and installs the hooks and
   * Marmot's own tables where they are missing.
   */
  public static SqliteReplicaStore open(Path database, StoreOptions options) {
    return open(database, options, () -> {});
  }

  /** The same; {@code first} sees the file as it is at the first installation of the triggers. */
  public static SqliteReplicaStore open(Path database, StoreOptions options, Hooks.Moment first) {
    return open(new Placeholder(database, database), database, options, first);
  }

  /** The same on what {@link Placeholder#prepare} returned: an empty database stays untouched. */
  public static SqliteReplicaStore open(
      Placeholder placeholder, Path holder, StoreOptions options, Hooks.Moment first) {
    Path database = placeholder.database();
    try {
      OpenFile open = OpenFile.open(holder, options, first);
      CurrentFile file =
          new CurrentFile(open, holder.equals(database) ? null : placeholder, options);
      return new SqliteReplicaStore(options, database.toRealPath(), file);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("open " + database, e);
    } catch (IOException e) {
      throw new SqliteReplicationException("cannot open the database: " + FileFaults.advice(e), e);
    }
  }

  StoreSides sides() {
    return file.sides();
  }

  /** Why the file is not the one any more that was opened; empty when it is. */
  public Optional<FileInDoubtException> doubt() {
    return sides().watch().doubt();
  }

  @Override
  public ReplicaState state() {
    return sides().memory().state();
  }

  @Override
  public StoredWriters writers() {
    return (from, to, visitor) ->
        sides()
            .watch()
            .run(
                "read the writers",
                () -> Bookkeeping.readWriters(sides().write().connection(), from, to, visitor));
  }

  @Override
  public ApplyTransaction begin() {
    file.follow();
    return file.begin();
  }

  @Override
  public ApplyTransaction beginEchoes() {
    file.follow();
    return file.begin(ApplyTransaction::beginEchoes);
  }

  @Override
  public PreparedMigration prepare(Migration migration) {
    file.move();
    return sides().prepare(SchemaTarget.of(migration), this::begin);
  }

  @Override
  public StagedReplica stage() {
    return file.get().stage(CopyKind.SNAPSHOT);
  }

  @Override
  public StoredWriters writers(Snapshot snapshot) {
    return SqliteSnapshot.of(snapshot).writers();
  }

  @Override
  public InstallTransaction install(Snapshot snapshot) {
    return file.install(SqliteSnapshot.of(snapshot));
  }

  @Override
  public RolledBack discardUnsent(Snapshot snapshot, int self) {
    file.follow();
    return new UnsentCommits(file, database, options).discard(SqliteSnapshot.of(snapshot), self);
  }

  @Override
  public void withoutWrites(Runnable rollback) {
    file.follow();
    if (refusal().isPresent()) {
      rollback.run();
      return;
    }
    refuseWrites(Optional.of("cannot write: Marmot is rolling back unsent commits; try again"));
    try {
      rollback.run();
    } finally {
      refuseWrites(Optional.empty());
    }
  }

  @Override
  public void weakenUnsent() {
    new UnsentCommits(file, database, options).weaken();
  }

  @Override
  public OptionalLong awaitedSnapshot() {
    return sides().memory().meta(Adoption.ROLLBACK).stream().mapToLong(Long::parseLong).findAny();
  }

  /** Makes the application's writes fail with a message, or succeed. On the applier's thread. */
  public void refuseWrites(Optional<String> message) {
    file.refuseWrites(message);
  }

  /** The message with which the application's writes fail, if they do. */
  public Optional<String> refusal() {
    return sides().status().read("read the triggers", StandbyTrigger::message);
  }

  /**
   * Writes the rows of a copy over those of the file, as an application would. On the applier's
   * thread.
   *
   * @param dry only counts
   * @return how many rows of each table differ
   */
  public Map<String, Long> restore(SqliteSnapshot copy, boolean dry) {
    return restore(copy, dry ? Restoration.Mode.COUNT : Restoration.Mode.KEEP_REPLACED);
  }

  /** The same, with a choice about the replaced rows. */
  public Map<String, Long> restore(SqliteSnapshot copy, Restoration.Mode mode) {
    return file.restore(copy, mode);
  }

  /** Notes what applications write from now on. On the applier's thread, like the next. */
  public LaterWrites watchWrites() {
    return file.watchWrites();
  }

  /** Afterwards that has all commits so far, and gets no more. */
  public void endWatchingWrites() {
    sides().watch().run("read the change log", sides().write()::endWatchingWrites);
  }

  @Override
  public Optional<CapturedChanges> capture(long afterSeq, CaptureLimits limits) {
    return sides().watch().use("capture changes", () -> sides().capture(afterSeq, limits));
  }

  @Override
  public long newestSeq() {
    return sides().watch().use("read the change log", sides()::newestSeq);
  }

  @Override
  public long watermark() {
    return sides().watch().use("read the position", () -> sides().watermark(options.clock()));
  }

  @Override
  public void captureSchemaChange() {
    file.follow();
    sides().watch().run("capture a schema change", sides()::captureSchemaChange);
  }

  @Override
  public void beginSending() {
    sendDocuments(true);
    file.beginBeforeImages();
  }

  /** Whether capture looks for changed rows of full-text and R-Tree tables. */
  public void sendDocuments(boolean wanted) {
    file.sendDocuments(wanted);
  }

  @Override
  public void sendKeyStateIf(BooleanSupplier alone) {
    file.whenMoving(sides -> sides.capture().sendKeyStateIf(alone));
    sides().capture().sendKeyStateIf(alone);
  }

  @Override
  public int mark(long seq) {
    return sides().status().read("read the change log", on -> ChangeLog.mark(on, seq));
  }

  @Override
  public long pendingChanges(long applied) {
    return sides().status().pendingChanges(applied);
  }

  @Override
  public Outlook outlook() {
    return file.sides().write().outlook();
  }

  @Override
  public void sync() {
    sides().watch().run("sync the write-ahead log", file.get().walSync()::sync);
  }

  @Override
  public void onCommit(Runnable wake) {
    Path wal = OpenFile.wal(database);
    if (watch != null) {
      throw new IllegalStateException("cannot watch " + wal + " twice: combine the listeners");
    }
    watch =
        CommitWatch.start(
            database,
            wal,
            options.poll(),
            options.name() + "-commit-watch",
            whole -> sides().watch().lookBefore(wake).look(whole));
  }

  /** Never waits. Empty when it cannot tell, as before the application's file has tables. */
  public Optional<FileStamp> stamp() {
    return file.isPlaceholder() ? Optional.empty() : sides().watch().stamp();
  }

  /** Keeps the number of this start in the file, durably: one that is set back has another. */
  public void start(String number) {
    meta(SetBackCheck.START, number);
    sync();
  }

  /** The number of the last start; empty before the first. */
  public Optional<String> start() {
    return meta(SetBackCheck.START);
  }

  /** A value that was kept in the file under this key, for checks of identity. */
  public Optional<String> meta(String key) {
    return sides().status().meta(key);
  }

  /** Keeps a value in the file. */
  public void meta(String key, String value) {
    file.meta(key, value);
  }

  /** What identifies the file and its state, for the checks at start. */
  public StoreFacts facts() {
    return sides().status().facts(state());
  }

  /** Notes, until a snapshot is installed, that the rows are not those of the position. */
  public void requireInstall() {
    meta(Adoption.MUST_INSTALL, "1");
  }

  /**
   * The file as it is committed now, to hash and read it while everybody goes on writing. Called by
   * the applier thread between two transactions, it stands exactly at {@link #state}'s position.
   */
  public Reading openRead() {
    return file.get().openRead(options.excluded());
  }

  /** The same for this node's mirror. */
  public Reading openRead(Path mirror) {
    try {
      return Reading.open(mirror, options.excluded(), sides().capture().sendsDocuments());
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the mirror " + mirror, e);
    }
  }

  /** Sends this node's rows under these keys to all nodes, as a write would; returns how many. */
  public int resend(List<RowImage> rows) {
    return sides().status().resend(rows, true);
  }

  /** Content hash of each replicated table, all at one moment, to compare files. */
  public Map<String, String> digests() {
    return sides().status().digests();
  }

  /** The cluster's settings as of the file's position; empty before format 4. */
  public Optional<ClusterSettings> settings() {
    return sides().memory().settings();
  }

  /**
   * The settings to propose, if statements of this file's application have overrun small key
   * blocks.
   */
  public Optional<ClusterSettings> enlargedBlocks() {
    return settings().flatMap(it -> it.fitting(sides().capture().overruns()));
  }

  /** The merge policy, and what merging costs. */
  public PolicyView policy() {
    return new PolicyView(file);
  }

  /** For a node that needs a mirror and has none. */
  public MirrorSource mirrorSource() {
    return new MirrorSource(file, schema());
  }

  /** Conflict log, held rows, rows that are not sent. */
  public KeptView kept() {
    return kept;
  }

  @Override
  public boolean revives(String table) {
    MergePolicy policy = sides().beforeImages().policy();
    return !policy.merges(table) || policy.says(PolicyRule.Kind.KEEP, table);
  }

  /** The newest change log row whose large values a capture may have read. Thread-safe. */
  public long capturedSeq() {
    return sides().capture().seqFloor();
  }

  /**
   * Visits the large values that the outbox, the mirror and the file name, and syncs the file. Any
   * thread.
   */
  public void forEachLargeValue(Consumer<String> visitor) {
    // In the order in which rows move between them, so that none is missed on its way.
    sides().beforeImages().mirror().forEachLargeValue(visitor);
    sides()
        .status()
        .walk(
            "read the large values",
            in -> {
              Statements.execute(in, "BEGIN");
              try {
                StoredReferences.forEach(in, visitor);
              } finally {
                Waiting.undo(in);
              }
            });
    sync();
  }

  /** The rows and tables that are not excluded and do not replicate, each with its remedy. */
  public List<String> behind() {
    List<String> found = new ArrayList<>();
    sides()
        .status()
        .withSchema("list the tables", (_, schema) -> schema.unsupported())
        .forEach(table -> found.add(Warnings.unsupported(table)));
    sides().keylessRows().forEach(table -> found.add(Warnings.keyless(table)));

    return found;
  }

  /**
   * A number that changes whenever capture meets a row whose key is NULL or too large, by table.
   */
  public Map<String, Long> writesWithoutKey() {
    return sides().capture().withoutKey();
  }

  /** Whether the last capture has met a table that is not excluded and cannot replicate. */
  public boolean hasUnsupported() {
    return sides().capture().hasUnsupported();
  }

  /** Reads all rows of such tables; returns a digest for each that has any. */
  public Map<String, Long> readUnsupported() {
    return sides().status().readUnsupported();
  }

  /** What {@link #readUnsupported} has returned last. */
  public Map<String, Long> lastUnsupported() {
    return sides().status().lastUnsupported();
  }

  /** The search for writes that no trigger has seen. */
  public MirrorComparison missedWrites() {
    return new MirrorComparison(file, options);
  }

  /** What a ready node should tell besides: the application dropped Marmot's tables. */
  public Optional<String> dropped() {
    return sides().memory().dropped().map(Warnings::dropped);
  }

  /** What is known of the schema and its changes. */
  public SchemaView schema() {
    return new SchemaView(file, this::begin);
  }

  /** For a first start at which the files differ. */
  public MergeView merging() {
    return new MergeView(file, options);
  }

  /** With which it was opened. */
  public StoreOptions options() {
    return options;
  }

  /** How the file writes text: what the bytes of {@link dev.marmot.sqlite.SqliteValue.Text} are. */
  public Charset charset() {
    return sides().status().charset();
  }

  /** See {@link KeyBlocks#spread}. The blocks follow within seconds. Thread-safe. */
  public void spreadKeys(Duration time) {
    file.sides().hooks().blocks().spread(time);
  }

  /** Has them follow now, on the applier's thread; false during a migration in this file. */
  public boolean followKeyLayout() {
    return file.sides().followKeyLayout();
  }

  /**
   * {@link RowImage#keyHash} of a key as an operator types it.
   *
   * @throws IllegalArgumentException if there is no such table, or the key does not fit it
   */
  public long keyHash(String table, String key) {
    Charset charset = charset();
    return file.sides()
        .status()
        .withSchema("read the key", (in, schema) -> TypedKey.hash(in, schema, table, key, charset));
  }

  @Override
  public void reserveKeys(Runnable writing) {
    if (sides().keysAreDue(writing)) {
      try (ApplyTransaction transaction = beginEchoes()) {
        transaction.commit();
      }
    }
  }

  @Override
  public OptionalLong heldSchema() {
    return sides().heldSchema();
  }

  /** Bounds the file's size as seen by the applier, as a full disk would. For tests. */
  void maxPages(int pages) throws SQLException {
    sides().write().maxPages(pages);
  }

  @Override
  public List<String> warnings() {
    return sides().warnings(dropped());
  }

  @Override
  public void close() {
    if (watch != null) {
      watch.close();
    }
    try {
      file.close();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("close the file", e);
    }
  }
}
