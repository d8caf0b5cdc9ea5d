package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.ChunkListener;
import dev.marmot.node.replication.Donation;
import dev.marmot.node.replication.Epochs;
import dev.marmot.node.replication.apply.Applier;
import dev.marmot.node.replication.apply.MirrorGate;
import dev.marmot.node.replication.mirror.MirrorFiles;
import dev.marmot.node.replication.mirror.MirrorKeeper;
import dev.marmot.node.replication.mirror.MirrorUses;
import dev.marmot.node.replication.mirror.ValueSweep;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.DecidedAhead;
import dev.marmot.node.replication.origin.Origin;
import dev.marmot.node.replication.origin.OriginOptions;
import dev.marmot.node.simulation.cluster.Interrupted;
import dev.marmot.node.simulation.cluster.UncertainTables;
import dev.marmot.node.simulation.cluster.VirtualTime;
import dev.marmot.proto.v1.Fence;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.ChecksumMismatchException;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.ValueFiles;
import dev.marmot.sqlite.file.keys.KeyOwner;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.file.settings.SharedOptions;
import dev.marmot.sqlite.machine.ReplicaStore;
import dev.marmot.sqlite.machine.SqliteStateMachine;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A server: its application, its file, and Marmot while it runs. Confined to the test's thread. */
final class MigratingNode implements AutoCloseable {
  /** A transaction with more rows travels in parts. */
  static final int MANY_ROWS = 100;

  private static final int MAX_ROWS = 1_000;

  /** Small change sets, so that a migration meets rows that are on their way. */
  private static final OriginOptions OPTIONS =
      new OriginOptions(
          4, 16 << 20, 1, 0, new CaptureLimits(MANY_ROWS, 16 << 20), 100, Duration.ofMillis(100));

  final int id;
  final RandomApplication application;
  private final Path file;
  private final SharedLogs logs;
  private final InstantSource clock;
  private final SchemaPace pace;
  private final Epochs epochs = new Epochs();

  /** Whether schema changes wait here until somebody lets them be made. */
  private boolean holds;

  private BooleanSupplier patience = () -> false;
  private long freeBytes = Long.MAX_VALUE;

  private boolean standsStill;
  private MirrorUses uses = new MirrorUses() {};
  private boolean powerLosses = true;
  private OriginOptions sending = OPTIONS;
  private FormerSender sender = new FormerSender(() -> false);

  private ProtocolRules rules = ProtocolRules.ALL;
  private MergePolicy firstPolicy = MergePolicy.MERGE;
  private UnaryOperator<StoreOptions> configured = UnaryOperator.identity();
  private @Nullable Life life;

  /** What a process has in memory. */
  private record Life(
      SharedLogs.Copy copy,
      SqliteReplicaStore store,
      Interrupted interrupted,
      ChunkIndex chunks,
      MirrorKeeper mirror,
      SqliteStateMachine machine,
      Applier applier,
      Origin origin) {}

  /**
   * @param pace says whether its tables are converted in steps
   */
  MigratingNode(
      int id,
      Path file,
      SharedLogs logs,
      InstantSource clock,
      SchemaPace pace,
      RandomApplication application) {
    this.pace = pace;
    this.id = id;
    this.file = file;
    this.logs = logs;
    this.clock = clock;
    this.application = application;
    application.synced();
  }

  /** Keeps no copy of what was synced, which is much quicker. */
  MigratingNode withoutPowerLosses() {
    powerLosses = false;
    return this;
  }

  MigratingNode without(Set<Rule> leftOut) {
    rules =
        new ProtocolRules(
            rules.windowKeys(),
            rules.maxWindowKeys(),
            rules.pieceBytes(),
            rules.chunkBytes(),
            leftOut);
    return this;
  }

  /** Sends ahead, and has large transactions applied at once. */
  MigratingNode withWholeTransactions() {
    sending =
        new OriginOptions(
            OPTIONS.window(),
            4 << 10,
            1,
            0,
            OPTIONS.limits(),
            OPTIONS.inlineLimit(),
            OPTIONS.retryAfter(),
            true,
            true);
    return this;
  }

  /** The same with parts of so many rows. */
  MigratingNode withParts(int rows) {
    sending = withWholeTransactions().sending.with(OPTIONS.inlineLimit(), rows, true);
    return this;
  }

  /** As in a new cluster with default options. */
  MigratingNode withKeyBlocks() {
    return withKeyBlocks(TablePatterns.NONE, rules.windowKeys(), OptionalInt.empty());
  }

  /**
   * The same with a writer window that is fixed at so many keys, and perhaps {@code --key-reserve}.
   */
  MigratingNode withKeyBlocks(TablePatterns excluded, int window, OptionalInt reserve) {
    SharedOptions shared = new SharedOptions(reserve, TablePatterns.NONE, 100_000);
    new ClusterSettings(0, Set.of(1, 2, 3), shared).saveAsFirst(file);
    configured =
        options -> options.withKeysOf(new KeyOwner(id, Set.of(1, 2, 3))).withExcluded(excluded);
    return withWindow(window, window);
  }

  /** With a writer window of so many keys, which grows up to the second number. */
  MigratingNode withWindow(int keys, long maxKeys) {
    rules =
        new ProtocolRules(keys, maxKeys, rules.pieceBytes(), rules.chunkBytes(), rules.leftOut());
    return this;
  }

  /** With the policy of a new cluster, or with that of an upgraded one. */
  MigratingNode merging(boolean merges) {
    return merges ? withMerging("", Set.of()) : this;
  }

  /** As in a new cluster, with these rules added. */
  MigratingNode withMerging(String added, Set<MergeRule> leftOut) {
    firstPolicy = MergePolicy.MERGE.changed(PolicyRule.parse(added), List.of());
    firstPolicy.saveAsFirst(file);
    UnaryOperator<StoreOptions> before = configured;
    configured = options -> before.apply(options).without(leftOut);
    return this;
  }

  MergePolicy firstPolicy() {
    return firstPolicy;
  }

  void changePolicy(String added) {
    MergePolicy next = store().policy().present().changed(PolicyRule.parse(added), List.of());
    life().origin().propose(Fence.newBuilder().setPolicy(next.text()).build());
  }

  void changeSettings(SharedOptions options) {
    String next = ClusterSettings.after(store().settings(), options).text();
    life().origin().propose(Fence.newBuilder().setSettings(next).build());
  }

  void enlargeBlocks() {
    store()
        .enlargedBlocks()
        .ifPresent(
            it -> life().origin().propose(Fence.newBuilder().setSettings(it.text()).build()));
  }

  /** Begins a snapshot whose copy goes on with this process's logs. */
  Donation donate() {
    Life now = life();
    return Donation.open(
        new Donation.Donor(
            now.applier().state().position(),
            now.copy(),
            new SqliteStateMachine(id, now.store(), rules),
            now.chunks(),
            MAX_ROWS,
            rules));
  }

  /** A snapshot at the file's position. */
  Path snapshot(Path target) throws IOException {
    try (StagedReplica staged = store().stage()) {
      return Files.move(SqliteSnapshot.of(staged.seal()).path(), target);
    }
  }

  void install(Snapshot snapshot) {
    guarded(() -> life().applier().install(snapshot, false));
  }

  /** As {@link #apply}, without looking at the schema. */
  void step() {
    guarded(() -> life().applier().step());
  }

  Applier applier() {
    return life().applier();
  }

  void propose(ByteString entry) {
    var unused = life().copy().propose(LogId.ORDER, entry);
  }

  boolean isUp() {
    return life != null;
  }

  private Life life() {
    Life current = life;
    if (current == null) {
      throw new IllegalStateException("node " + id + " is down");
    }
    ValueFiles.confineTo(current.store().options().valueFiles().orElseThrow());
    return current;
  }

  Path valueDirectory() {
    return Path.of(file + "-values");
  }

  /** Deletes at once the large values that nothing names. */
  void sweep() {
    ValueSweep sweep = new ValueSweep(life().store(), life().chunks(), () -> {});
    sweep.round();
    sweep.round();
  }

  void start() {

    StoreOptions options =
        new StoreOptions("n" + id, TablePatterns.NONE, 100_000, Duration.ofSeconds(1), clock)
            .withSchema(pace.with(new VirtualTime()))
            .withValueFiles(ValueFiles.in(valueDirectory()));
    ValueFiles.confineTo(options.valueFiles().orElseThrow());
    SqliteReplicaStore real = SqliteReplicaStore.open(file, configured.apply(options));
    Interrupted interrupted = new Interrupted(powerLosses ? application::synced : () -> {});
    ReplicaStore store = interrupted.around(real);
    SharedLogs.Copy copy = logs.new Copy();
    ChunkIndex chunks = new ChunkIndex(store::state, ProtocolRules.ALL);
    SqliteStateMachine machine = new SqliteStateMachine(id, store, rules);
    Applier applier = new Applier(id, copy, machine, chunks, MAX_ROWS, rules, new Holding());
    MirrorFiles files = MirrorFiles.of(mirrorDirectory(), "", file, real);
    MirrorKeeper mirror =
        new MirrorKeeper(
            real,
            copy,
            chunks,
            new MirrorFiles(files.directory(), files.prefix(), file, () -> freeBytes),
            uses,
            rules);
    if (mirror.isBehindFile()) {
      mirror.replay(logs.stored());
    }
    applier.follow(mirror);
    DecidedAhead decided =
        new DecidedAhead(
            copy,
            applier::state,
            () -> standsStill || mirror.lack().isPresent(),
            ProtocolRules.ALL);
    Origin origin =
        new Origin(
            id, copy, sender.around(store), decided, chunks, epochs, sending, rules, () -> {});

    life = new Life(copy, real, interrupted, chunks, mirror, machine, applier, origin);
    store.sync(); // the hooks are durable before anybody relies on them
    origin.open();
  }

  /** Sends what the logs of an upgraded cluster can still hold. */
  MigratingNode sendingAs(FormerSender release) {
    sender = release;
    return this;
  }

  /** The process is killed; the application and its connection stay. */
  void kill() {
    life().copy().die();
    life().mirror().close();
    life().store().close();
    standsStill = false;
    life = null;
  }

  /** Its logs drop all that the file has applied, and the mirror's thread takes its next turn. */
  void skip() {
    long position = store().state().position();
    assertThat(mirror().allowsSkip(position)).isTrue();
    life().copy().floor = new Floor(0, position);
    mirror().maintain(store()::sync);
  }

  Path mirrorDirectory() {
    return Path.of(file + ".mirror");
  }

  /** Its mirror keeps the spool of the feed. */
  MigratingNode withFeed() {
    uses =
        new MirrorUses() {
          @Override
          public Optional<SpoolLimits> spool() {
            return Optional.of(new SpoolLimits(1 << 20, Duration.ofDays(1_000)));
          }
        };
    return this;
  }

  MigratingNode withHistoryBytes(long bytes) {
    UnaryOperator<StoreOptions> before = configured;
    configured = options -> before.apply(options).withHistoryBytes(bytes);
    return this;
  }

  MigratingNode withMaxBound(int bound) {
    UnaryOperator<StoreOptions> before = configured;
    configured = options -> before.apply(options).withMaxBound(bound);
    return this;
  }

  MirrorKeeper mirror() {
    return life().mirror();
  }

  /** What the mirror finds on its disk. */
  void freeBytes(long bytes) {
    freeBytes = bytes;
  }

  void losePower() throws SQLException {
    if (isUp()) {
      kill();
    }
    application.losePower();
  }

  /** The process will be killed in the middle of what it does, at this call of its store. */
  void killAt(int call) {
    life().interrupted().at(call);
  }

  /** This call of its store will fail once. */
  void failAt(int call) {
    life().interrupted().failAt(call);
  }

  /** Adds entries of other nodes' conflict logs. */
  void learn(List<Conflict> conflicts) {
    life().machine().learn(conflicts, new Applier.Observer() {});
  }

  /** Runs just before each snapshot is written into the file. */
  void beforeInstall(Runnable task) {
    life().interrupted().beforeInstall(task);
  }

  /** Whether the kill or the failure that was to come has come. */
  boolean wasStruck() {
    return life == null || life.interrupted().hasStruck();
  }

  /** Sends what is new; whether there is more to do. */
  void send(long now) {
    guarded(
        () -> {
          life()
              .mirror()
              .dueFence(life().origin().progress().epoch())
              .ifPresent(life().origin()::propose);
          life().origin().step(now);
          if (life().origin().withholds()) {
            life().applier().fencing().suspect();
          }
        });
  }

  Origin origin() {
    return life().origin();
  }

  /** Looks for a schema change once, without waiting for the end of a migration. */
  void look() {
    var unused = life().store().schema().settled();
  }

  void deliver(int most) {
    Life now = life();
    now.copy().deliver(most, new ChunkListener(now.chunks()));
  }

  /** Wherever it is killed, the file has no schema change without the rest of its entry. */
  void apply() throws SQLException {
    List<String> schema = application.schema();
    List<String> position = application.position();
    guarded(() -> life().applier().step());
    if (application.position().equals(position)) {
      assertThat(application.schema()).as("schema at position " + position).isEqualTo(schema);
    }
  }

  /** Applies all that is committed, and writes what waits in memory. */
  void catchUp() {
    deliver(Integer.MAX_VALUE);
    boolean more = true;
    while (more) {
      more = life().applier().step() || life().applier().settle();
    }
    if (Files.exists(valueDirectory())) {
      sweep();
    }
  }

  /**
   * Applies one transaction, which keeps the write lock for a deferred row while that step runs.
   */
  void applyOverdue(Runnable meanwhile) {
    patience =
        () -> {
          meanwhile.run();
          deliver(Integer.MAX_VALUE);
          return true;
        };
    deliver(Integer.MAX_VALUE);
    step();
    patience = () -> false;
  }

  /** Applies a transaction that fails just before its commit, as on a full disk. */
  void failToApply() {
    life().interrupted().failNextCommit();
    assertThatThrownBy(this::catchUp).isInstanceOf(Interrupted.Failed.class);
  }

  void settle() {
    guarded(() -> life().applier().settle());
  }

  /** Whether a snapshot of this node's file has nothing that is not ordered. */
  private boolean canGive() {
    Life now = life();
    return now.origin().progress().inFlight() == 0
        && hasSentAll()
        && !now.applier().fencing().isDue()
        && now.mirror().refusal().isEmpty()
        && now.applier().state().position() == now.store().state().position();
  }

  /** Lets schema changes wait from now on, or be made. */
  void hold(boolean wait) {
    holds = wait;
  }

  boolean holds() {
    return holds;
  }

  private final class Holding implements Applier.Observer {

    @Override
    public BooleanSupplier patienceFor(long position) {
      return patience;
    }

    @Override
    public boolean mayFollow(List<OrderedSchema> changes) {
      standsStill = holds;
      return !holds;
    }
  }

  /** Goes on with another node's snapshot, if that is farther and has one to give. */
  boolean install(MigratingNode donor) {
    if (holds || donor == this || !donor.isUp() || !donor.canGive()) {
      return false;
    }
    boolean[] done = {false};
    try (StagedReplica staged = donor.life().store().stage()) {
      Path snapshot = ((SqliteSnapshot) staged.seal()).path();
      guarded(() -> done[0] = life().applier().install(SqliteSnapshot.open(snapshot), false));
    }
    return done[0];
  }

  /**
   * What {@code Recovery} does for a node without a mirror: takes a snapshot, or else seeds one.
   */
  void recoverMirror(List<MigratingNode> all) {
    OptionalLong needed =
        isUp()
            ? mirror().lack().map(MirrorGate.Lack::snapshot).orElse(OptionalLong.empty())
            : OptionalLong.empty();
    if (needed.isEmpty()) {
      return;
    }
    List<MigratingNode> up = all.stream().filter(MigratingNode::isUp).toList();
    if (up.stream().allMatch(MigratingNode::hasLostMirror)) {
      if (2 * up.size() > all.size()) {
        if (up.stream().noneMatch(other -> other.maySeed() && other.position() > position())) {
          seed(up);
        }
      }
      return;
    }
    var unused =
        up.stream()
            .filter(donor -> donor.applier().state().position() >= needed.getAsLong())
            .anyMatch(this::install);
  }

  /** Seeds a mirror, with the rows that these nodes know. */
  void seed(List<MigratingNode> reachable) {
    mirror()
        .seed(
            committed(),
            keys ->
                reachable.stream()
                    .filter(it -> it != this)
                    .map(it -> it.mirror().rows(keys))
                    .toList());
  }

  private boolean maySeed() {
    return mirror().lack().filter(MirrorGate.Lack::allowsSeed).isPresent();
  }

  private long position() {
    return applier().state().position();
  }

  /** The end of the order log, as far as this node knows. */
  long committed() {
    return life().copy().committed(LogId.ORDER);
  }

  private boolean hasLostMirror() {
    return mirror().lack().filter(MirrorGate.Lack::lost).isPresent();
  }

  private void guarded(Runnable part) {
    try {
      part.run();
    } catch (ChecksumMismatchException e) {
      throw new AssertionError("node " + id + ": " + e.getMessage(), e);
    } catch (Interrupted.Killed e) {
      kill();
    } catch (Interrupted.Failed e) {
      assertThat(wasStruck()).isTrue(); // it is tried again with the next step
    }
  }

  /** Whether everything is sent, and everything of others is here. */
  boolean isQuiet() {
    Life now = life();
    return now.copy().isCurrent()
        && now.mirror().refusal().isEmpty()
        && now.applier().state().position() == now.copy().committed(LogId.ORDER)
        && now.store().state().position() == now.copy().committed(LogId.ORDER)
        && now.origin().progress().ready()
        && now.origin().progress().inFlight() == 0
        && hasSentAll();
  }

  /** Where it stands, for people. */
  String describe() {
    if (life == null) {
      return "n" + id + " is down";
    }
    return "n%d: position %d of %d, in flight %d, sent to %d%s"
        .formatted(
            id,
            life.store().state().position(),
            life.copy().committed(LogId.ORDER),
            life.origin().progress().inFlight(),
            life.store().state().lastOf(id).maxSeq(),
            life.mirror().refusal().map(why -> ", " + why).orElse(""));
  }

  /**
   * What {@code LeftOutRows} does by calls between nodes, while all stand at one position.
   *
   * @return whether there was anything to compare
   */
  boolean compare(List<MigratingNode> all) {
    return UncertainTables.compare(store(), all.stream().map(MigratingNode::store).toList());
  }

  /** No test that calls this writes behind the triggers. */
  void assertFileFollowsMirror() {
    var unused =
        store()
            .missedWrites()
            .compare(
                () -> true,
                found ->
                    assertThat(found).as("differences from the mirror on node %d", id).isEmpty());
  }

  List<LoggedConflict> conflicts() {
    List<LoggedConflict> all = new ArrayList<>();
    life().store().kept().conflicts(0, all::add);
    return all;
  }

  SqliteReplicaStore store() {
    return life().store();
  }

  List<RowImage> held() {
    List<RowImage> all = new ArrayList<>();
    life().store().kept().held(0, row -> all.add(row.held().image()));
    return all;
  }

  @Override
  public void close() throws SQLException {
    if (isUp()) {
      kill();
    }
    ValueFiles.confineTo(null);
    application.close();
  }

  private boolean hasSentAll() {
    SqliteReplicaStore store = life().store();
    store.captureSchemaChange();
    return store.newestSeq() <= store.state().lastOf(id).maxSeq();
  }
}
