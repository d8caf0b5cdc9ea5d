package dev.marmot.node.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.replication.Donation;
import dev.marmot.node.replication.WatchedLogs;
import dev.marmot.node.replication.apply.Applier;
import dev.marmot.node.replication.apply.ApplierOptions;
import dev.marmot.node.replication.apply.MirrorGate.Lack;
import dev.marmot.node.replication.mirror.MirrorFiles;
import dev.marmot.node.replication.mirror.MirrorKeeper;
import dev.marmot.node.replication.mirror.MirrorUses;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.EpochCounter;
import dev.marmot.node.replication.order.Floors;
import dev.marmot.node.replication.order.OlderCopyCheck;
import dev.marmot.node.replication.origin.Origin;
import dev.marmot.node.replication.origin.OriginOptions;
import dev.marmot.node.replication.retention.LogMaintenance;
import dev.marmot.node.replication.retention.Skips;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.content.Reading;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.keys.KeyOwner;
import dev.marmot.sqlite.machine.ReplicaStore;
import dev.marmot.sqlite.machine.SqliteStateMachine;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One run of Marmot on a server: the production store, origin, applier and log maintenance, with
 * the options of a new cluster. Each method is one step of one of its threads.
 */
final class SqliteProcess implements AutoCloseable {
  private static final int MAX_ROWS = ApplierOptions.DEFAULT.maxRows();

  final SqliteReplicaStore store;
  final Interrupted interrupted;
  final Applier applier;
  final Skips skips;
  final MirrorKeeper mirror;
  private final int id;
  private final Interrupted.Listener disk;
  private final ProtocolRules rules;
  private final ReplicaStore watched;
  private final SqliteStateMachine machine;
  private final ChunkIndex chunks;
  private final OrderedLogs logs;
  private final Origin origin;
  private final LogMaintenance maintenance;
  private final Map<SqliteProcess, Long> learned = new HashMap<>();
  private @Nullable Donation donation;

  SqliteProcess(SqliteServer server, Mix mix, RandomGenerator random) {
    id = server.id;
    disk = server;
    rules = mix.rules();
    store = SqliteReplicaStore.open(server.file, options(server, mix));

    interrupted = new Interrupted(server);
    interrupted.strikeInstalls();
    watched = interrupted.around(store);
    chunks = new ChunkIndex(store::state, rules);
    skips = new Skips(watched, this::allowsSkip, rules);
    logs = server.raft.start(chunks, skips, random);
    mirror = openMirror(server);
    EpochCounter epochs = server.raft.epochs();
    OrderedLogs checked =
        new WatchedLogs(
            logs,
            new OlderCopyCheck(
                id,
                store.state(),
                store.newestSeq(),
                store::mark,
                epochs.load(),
                epochs::hasOpened,
                epochs::isForeign));
    machine = new SqliteStateMachine(id, watched, rules);
    applier = new Applier(id, checked, machine, chunks, MAX_ROWS, rules, new Applier.Observer() {});
    applier.follow(mirror);
    origin =
        new Origin(
            id,
            logs,
            watched,
            applier::state,
            chunks,
            epochs,
            OriginOptions.DEFAULT.withInlineLimit(OriginOptions.INLINE_LIMIT),
            rules,
            () -> {});
    maintenance =
        new LogMaintenance(
            id,
            logs,
            watched,
            chunks,
            skips,
            new LogMaintenance.Options(Duration.ofMinutes(2), server.raft::leadsOrderLog, rules));
    origin.open();
  }

  private MirrorKeeper openMirror(SqliteServer server) {
    MirrorKeeper keeper =
        new MirrorKeeper(
            store,
            logs,
            chunks,
            MirrorFiles.of(Path.of(server.file + ".mirror"), "", server.file, store),
            new MirrorUses() {},
            rules);
    if (keeper.isBehindFile()) {
      keeper.replay(server.raft.stored());
    }
    assertThat(keeper.isBehindFile()).as("the mirror of n%d lags after a start", id).isFalse();
    return keeper;
  }

  private boolean allowsSkip(long position) {
    return mirror.allowsSkip(position);
  }

  private static StoreOptions options(SqliteServer server, Mix mix) {
    StoreOptions defaults = StoreOptions.defaults("n" + server.id);
    SchemaPace pace = new SchemaPace(SchemaPace.GAP);
    return new StoreOptions(
            defaults.name(),
            defaults.excluded(),
            StoreOptions.DEFAULT_CONFLICT_ROWS,
            defaults.poll(),
            server.time)
        // In some schedules every pending key is beyond the limit, as in a long backlog.
        .withHistoryBytes(mix.seed() % 8 == 7 ? 0 : defaults.historyBytes())
        .withMaxBound(mix.seed() % 4 == 3 ? 2 : defaults.maxBound())
        .withKeysOf(new KeyOwner(server.id, Set.of(1, 2, 3)))
        .withSchema(
            new SchemaPace(
                pace.gap(),
                pace.longestLock(),
                pace.manyRows(),
                mix.leftOut(SchemaRule.class),
                server.time))
        .without(mix.leftOut(MergeRule.class));
  }

  /** While the schema is changing, the thread waits and the rest of the cluster goes on. */
  void send(long now) {
    if (store.schema().settled()) {
      origin.step(now);
      if (origin.withholds() && !applier.fencing().isDue()) {
        applier.fencing().suspect();
      }
      maintenance.step(now);
    }
  }

  /** Returns whether there may be more to apply. */
  @CanIgnoreReturnValue
  boolean apply() {
    boolean more = applier.step();
    if (!more) {
      store.reserveKeys(() -> {});
    }
    return more;
  }

  /** The mirror's own thread. */
  void followLog(boolean maintains) {
    if (maintains) {
      mirror.maintain(watched::sync);
    }
    var unused = mirror.step(position());
  }

  /** Fetches the entries that this node's conflict log lacks. */
  void learnFrom(SqliteProcess other) {
    List<ConflictHead> lacking =
        store
            .kept()
            .lackingConflicts(
                other.store.kept().conflictHeads(learned.getOrDefault(other, 0L), 1_000));
    machine.learn(
        lacking.stream()
            .flatMap(it -> other.store.kept().conflict(it.id(), false).stream())
            .toList(),
        new Applier.Observer() {});
    interrupted.passCommit();
    lacking.forEach(head -> learned.put(other, head.id()));
  }

  long position() {
    return applier.state().position();
  }

  /** The earliest position of the snapshot without which this node cannot go on. */
  OptionalLong snapshotNeeded() {
    OptionalLong rollback = applier.fencing().snapshotNeeded();
    long needed = Math.max(Math.max(Floors.needed(logs), skips.needed()), rollback.orElse(-1));
    OptionalLong forMirror = mirror.lack().map(Lack::snapshot).orElse(OptionalLong.empty());
    return needed > position() || rollback.isPresent() || forMirror.isPresent()
        ? OptionalLong.of(Math.max(needed, forMirror.orElse(-1)))
        : OptionalLong.empty();
  }

  /** Continues a snapshot for another node; empty until this node's pending rows are ordered. */
  Optional<Snapshot> donate() {
    if (donation == null) {
      if (!store.schema().settled()
          || !store.schema().pending().isEmpty()
          || mirror.refusal().isPresent()) {
        return Optional.empty(); // a node would refuse
      }
      try {
        donation =
            Donation.open(new Donation.Donor(position(), logs, machine, chunks, MAX_ROWS, rules));
      } catch (SqliteReplicationException e) {
        if (!String.valueOf(e.getMessage()).contains("no mirror has its history")) {
          throw e;
        }
        return Optional.empty(); // its mirror is in a later phase than its file
      }
    }
    try {
      if (!donation.step()) {
        return Optional.empty();
      }
    } catch (IllegalStateException e) {
      if (!String.valueOf(e.getMessage()).endsWith("ask again")) {
        throw e;
      }
      endDonation(); // this node has skipped a part of its own logs
      return Optional.empty();
    }
    Snapshot snapshot = donation.seal();
    endDonation();
    return Optional.of(snapshot);
  }

  void endDonation() {
    if (donation != null) {
      donation.close();
      donation = null;
    }
  }

  boolean install(Snapshot snapshot) {
    endDonation();
    long position = snapshot.state().position();
    boolean behind = mirror.position().orElse(position) < position;
    try {
      return applier.install(snapshot, false);
    } finally {
      // The keeper syncs the file before it replaces the mirror, but not through the watched store.
      if (behind && mirror.position().orElse(-1) == position) {
        disk.synced();
      }
    }
  }

  /** Whether everything in the file is in the order log, and applied here. */
  boolean hasSentAll() {
    return store.schema().settled() && store.newestSeq() <= applier.state().newestOwnSeq();
  }

  /** After a power loss, the logs must still lead from the mirror to the file. */
  void checkMirrorCanCatchUp() {
    if (store.policy().needsMirror()) {
      assertThat(mirror.syncedPosition().orElse(Long.MAX_VALUE))
          .as("the durable position of the mirror of n%d", id)
          .isGreaterThanOrEqualTo(Math.min(store.state().position(), Floors.needed(logs)));
    }
  }

  /** Call while the cluster is idle. */
  void checkMirror() {
    if (store.policy().merges()) {
      assertThat(mirror.refusal()).isEmpty();
      try (Reading file = store.openRead();
          Reading copy = store.openRead(mirror.view().ready().orElseThrow().file())) {
        assertThat(copy.hashes(Set.of()).differing(file.hashes(Set.of())).keySet())
            .as("tables that differ in the mirror of n%d", id)
            .isEmpty();
      }
    }
  }

  boolean isReady() {
    return origin.progress().ready();
  }

  boolean isIdleAt(long position) {
    return store.state().position() >= position
        && isReady()
        && origin.progress().inFlight() == 0
        && snapshotNeeded().isEmpty()
        && hasSentAll();
  }

  /** What a clean stop does before it closes the store. */
  void finish() {
    applier.settleAll();
    store.reserveKeys(() -> {});
  }

  @Override
  public void close() {
    endDonation();
    mirror.close();
    store.close();
  }

  @Override
  public String toString() {
    return "position %d, change log sent to %d of %d, %s, snapshot needed: %s"
        .formatted(
            position(),
            applier.state().newestOwnSeq(),
            store.newestSeq(),
            origin.progress(),
            snapshotNeeded());
  }
}
