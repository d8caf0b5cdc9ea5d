package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import dev.marmot.node.replication.apply.Applier;
import dev.marmot.node.replication.apply.ApplierOptions;
import dev.marmot.node.replication.mirror.MirrorFiles;
import dev.marmot.node.replication.mirror.MirrorKeeper;
import dev.marmot.node.replication.mirror.MirrorUses;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.node.replication.order.Outlines;
import dev.marmot.node.replication.origin.Cutter;
import dev.marmot.node.replication.origin.OriginOptions;
import dev.marmot.proto.v1.Epoch;
import dev.marmot.proto.v1.Fence;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.Record;
import dev.marmot.raft.LogId;
import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.machine.HeldRetry;
import dev.marmot.sqlite.machine.SqliteStateMachine;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * One node of a new cluster: an application, its file, a mirror and logs in memory. Either the test
 * orders and applies each change set itself, or it calls {@link #start}. Confined to the test's
 * thread.
 */
public final class Side implements AutoCloseable {
  public static final CaptureLimits ALL = new CaptureLimits(1_000, 1 << 20);

  private static final int MAX_ROWS = 1_000;

  /** Each change set fits its record. */
  private static final int MAX_BYTES = 64 << 20;

  public final SqliteReplicaStore store;
  public final Replicator replicator;
  public final LocalLogs logs;
  private final int node;
  private final Connection application;
  private final MirrorFiles files;
  private ProtocolRules rules =
      rules(ProtocolRules.ALL.windowKeys(), ProtocolRules.ALL.maxWindowKeys());
  private MirrorKeeper mirror;
  private SqliteStateMachine machine;
  private Applier applier;

  private Side(
      int node, Path file, Connection application, StoreOptions options, ApplierOptions applying) {
    this.node = node;
    this.application = application;
    MergePolicy.MERGE.saveAsFirst(file);
    store = SqliteReplicaStore.open(file, options.withSchema(new SchemaPace(Duration.ZERO)));
    replicator = new Replicator(node, store, new Epochs(), OriginOptions.DEFAULT, applying);
    logs = new LocalLogs(replicator);
    files = MirrorFiles.of(Path.of(file + ".mirror"), "", file, store);
    mirror = openMirror();
    machine = new SqliteStateMachine(node, store, rules);
    applier = newApplier();
    mirror.prepare();
    store.beginSending();
  }

  /** Makes the file with the schema and opens it. */
  public static Side open(Path directory, int node, String... schema) throws SQLException {
    return open(directory, node, StoreOptions.defaults("n" + node), schema);
  }

  /** The same with other options. */
  static Side open(Path directory, int node, StoreOptions options, String... schema)
      throws SQLException {
    return open(directory, node, options, ApplierOptions.DEFAULT, schema);
  }

  static Side open(
      Path directory, int node, StoreOptions options, ApplierOptions applying, String... schema)
      throws SQLException {
    Path file = directory.resolve("n" + node + ".db");
    Connection application = DriverManager.getConnection("jdbc:sqlite:" + file);
    run(application, schema);
    return new Side(node, file, application, options, applying);
  }

  private static ProtocolRules rules(int windowKeys, long maxKeys) {
    return new ProtocolRules(windowKeys, maxKeys, MAX_BYTES, MAX_BYTES, Set.of());
  }

  private MirrorKeeper openMirror() {
    return new MirrorKeeper(store, logs, replicator.chunks(), files, new MirrorUses() {}, rules);
  }

  private Applier newApplier() {
    Applier made =
        new Applier(
            node, logs, machine, replicator.chunks(), MAX_ROWS, rules, new Applier.Observer() {});
    made.follow(mirror);
    return made;
  }

  /** Lets the node's own threads capture and apply from now on. */
  public void start() {
    replicator.follow(mirror);
    replicator.start(logs, () -> true);
  }

  public void run(String... statements) throws SQLException {
    run(application, statements);
  }

  private static void run(Connection application, String... statements) throws SQLException {
    try (Statement statement = application.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  public String query(String sql) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (Statement statement = application.createStatement();
        ResultSet found = statement.executeQuery(sql)) {
      while (found.next()) {
        List<String> cells = new ArrayList<>();
        for (int i = 1; i <= found.getMetaData().getColumnCount(); i++) {
          cells.add(String.valueOf(found.getString(i)));
        }
        rows.add(String.join("|", cells));
      }
    }
    return String.join(" ", rows);
  }

  public List<LoggedConflict> conflicts() {
    List<LoggedConflict> all = new ArrayList<>();
    store.kept().conflicts(0, all::add);
    return all;
  }

  public List<String> heldReasons() {
    List<String> reasons = new ArrayList<>();
    store.kept().held(0, row -> reasons.add(row.held().reason()));
    return reasons;
  }

  public CapturedChanges capture() {
    store.captureSchemaChange();
    return store.capture(store.state().lastOf(node).maxSeq(), ALL).orElseThrow();
  }

  /** Captures, and applies at the same position here and there. */
  public void publish(Side other) {
    CapturedChanges changes = capture();
    apply(this, changes);
    other.apply(this, changes);
  }

  /** Commits a change set as the next entry of this node's order log, and applies it. */
  public void apply(Side origin, CapturedChanges changes) {
    apply(origin.record(store.state().lastOf(origin.node).number() + 1, changes));
  }

  private void apply(Record record) {
    var unused = logs.propose(LogId.ORDER, entry(record));
    step();
    assertThat(store.state().position()).isEqualTo(logs.committed(LogId.ORDER));
  }

  /** The record that this node's origin would send. */
  Record record(long number, CapturedChanges changes) {
    return new Cutter(node, () -> 1, MAX_BYTES / 2, rules)
        .cut(new ChangeSetId(node, 1, number), changes, new Outlines())
        .record();
  }

  /** The first record of an origin follows its epoch. */
  static ByteString entry(Record record) {
    ChangeSetId id = ChangeSetId.of(record.getId());
    OrderItem item = OrderItem.newBuilder().setRecord(record).build();
    Epoch epoch = Epoch.newBuilder().setOrigin(id.origin()).setEpoch(id.epoch()).build();
    return EntryBuilder.order(
        id.number() == 1
            ? List.of(OrderItem.newBuilder().setEpoch(epoch).build(), item)
            : List.of(item));
  }

  /** Adds rules to the policy of these nodes, the first of which proposes them. */
  public static void declare(String added, List<Side> sides) {
    Side first = sides.get(0);
    ReplicaState state = first.store.state();
    LastApplied last = state.lastOf(first.node);
    MergePolicy next = first.store.policy().present().changed(PolicyRule.parse(added), List.of());
    CapturedChanges none =
        new CapturedChanges(
            List.of(), last.maxSeq(), last.newest(), state.position(), 0, state.file(), true);
    Record fence =
        first.record(last.number() + 1, none).toBuilder()
            .setFence(Fence.newBuilder().setPolicy(next.text()))
            .build();
    sides.forEach(side -> side.apply(fence));
  }

  /** Takes a snapshot of another node, which has nothing that is not ordered. */
  public void install(Side donor) {
    try (StagedReplica staged = donor.store.stage()) {
      Path file = ((SqliteSnapshot) staged.seal()).path();
      assertThat(applier.install(SqliteSnapshot.open(file), false)).isTrue();
    }
    while (logs.committed(LogId.ORDER) < donor.store.state().position()) {
      var unused = logs.propose(LogId.ORDER, ByteString.EMPTY); // the snapshot has replaced it
    }
  }

  /** Reads the writer window from the file, as a start does; it keeps so many keys from now on. */
  void limitWindow(int keys, long maxKeys) {
    mirror.maintain(store::sync);
    mirror.close();
    rules = rules(keys, maxKeys);
    mirror = openMirror();
    machine = new SqliteStateMachine(node, store, rules);
    applier = newApplier();
  }

  /** Asks for the held rows to be tried in the next {@link #step}. */
  public CompletableFuture<HeldRetry.Retried> requestRetry() {
    return machine.requestRetry();
  }

  /** Applies entries and tries held rows until nothing is left; false if there was nothing. */
  @CanIgnoreReturnValue
  public boolean step() {
    store.captureSchemaChange();
    boolean any = false;
    while (applier.step() || applier.settle()) {
      any = true;
    }
    return any;
  }

  @Override
  public void close() throws SQLException {
    replicator.close();
    mirror.close();
    store.close();
    application.close();
  }
}
