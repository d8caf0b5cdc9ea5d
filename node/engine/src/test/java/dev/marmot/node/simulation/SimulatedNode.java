package dev.marmot.node.simulation;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.Donation;
import dev.marmot.node.replication.WatchedLogs;
import dev.marmot.node.replication.apply.Applier;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.DecidedAhead;
import dev.marmot.node.replication.order.Floors;
import dev.marmot.node.replication.order.OlderCopyCheck;
import dev.marmot.node.replication.origin.Origin;
import dev.marmot.node.replication.retention.LogMaintenance;
import dev.marmot.node.replication.retention.Skips;
import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ChangeSource;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.Snapshot;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A server: its disk, its application, and, while it is up, a process that runs the production
 * origin and applier. Confined to the simulation's thread.
 */
final class SimulatedNode {
  /** What lives and dies with the process. */
  record Life(
      SimulatedLogs logs,
      MemoryMachine machine,
      ChunkIndex chunks,
      Applier applier,
      Origin origin,
      Skips skips,
      LogMaintenance upkeep,
      OlderCopyCheck olderCopy) {}

  /** What a node cannot reach of the raft logs. */
  static final int NOTHING = -1;

  static final int EVERYTHING = -2;

  final int id;
  final MemoryDisk disk;
  final Application application;
  final Hazard hazard = new Hazard();

  /** For each log, where its copy begins on disk. */
  final Floor[] floors;

  /** The log whose copy stalls, or {@link #NOTHING}, or {@link #EVERYTHING} when it is cut off. */
  int unreachable = NOTHING;

  /** The threads of the process. */
  enum Part {
    LOGS,
    ORIGIN,
    APPLIER
  }

  /** Threads that are in the middle of something. */
  final Set<Part> busy = EnumSet.noneOf(Part.class);

  boolean dead;

  /** Whether nothing may be applied, as when a schema change waits for an operator. */
  boolean standsStill;

  /** Whether a donor has said that it waits until this node takes part again. */
  boolean donorWaits;

  private final World world;
  private final SimulatedEpochs epochs = new SimulatedEpochs(hazard);
  final Restores restores;
  private @Nullable Life life;
  private @Nullable Donation donation;

  SimulatedNode(int id, World world) {
    this.id = id;
    this.world = world;
    this.disk = new MemoryDisk(world.nextFile());
    if (world.has(Setup.Ground.OLDER_DISKS)) {
      disk.takeImage(); // it lacks whatever the node sends
    }
    this.application = new Application(id, disk, world);
    this.floors = new Floor[world.logs().logs()];
    Arrays.fill(floors, Floor.NONE);
    this.restores = new Restores(this, world, epochs);
  }

  boolean isUp() {
    return life != null;
  }

  Life life() {
    Life current = life;
    if (current == null) {
      throw new IllegalStateException("node " + id + " is down");
    }
    return current;
  }

  /** Starts the process; its copies of the logs are handed over from their beginning. */
  void start(RandomGenerator random) {
    restores.start(random);
    world.logs().started(id, random);
    MemoryMachine machine = new MemoryMachine(id, disk, hazard, world);
    ChangeSource store = machine.source();
    ChunkIndex chunks = new ChunkIndex(store::state, world.setup().rules());
    Skips skips = new Skips(store, world.setup().rules());
    SimulatedLogs logs =
        new SimulatedLogs(
            id,
            world.logs(),
            world.network(),
            hazard,
            rewriter(),
            new Handover(chunks, skips),
            new SimulatedLogs.Disk(floors, () -> disk.durable().position));
    OlderCopyCheck olderCopy = olderCopyCheck(store);
    Applier applier =
        new Applier(
            id,
            watched(logs, olderCopy),
            machine,
            chunks,
            world.setup().maxRows(),
            world.setup().rules(),
            new Applier.Observer() {});
    Origin origin =
        new Origin(
            id,
            logs,
            store,
            new DecidedAhead(
                watched(logs, olderCopy), applier::state, () -> standsStill, world.setup().rules()),
            chunks,
            epochs,
            world.setup().origin(),
            world.setup().rules(),
            () -> {});
    LogMaintenance upkeep =
        new LogMaintenance(
            id,
            logs,
            store,
            chunks,
            skips,
            new LogMaintenance.Options(
                Duration.ofSeconds(4),
                () -> world.logs().log(0).leads(id) && !standsStill,
                world.setup().rules()));
    life = new Life(logs, machine, chunks, applier, origin, skips, upkeep, olderCopy);
    origin.open();
  }

  private OrderedLogs watched(SimulatedLogs logs, OlderCopyCheck olderCopy) {
    return sabotaged(Sabotage.OLDER_COPIES_GO_ON) ? logs : new WatchedLogs(logs, olderCopy);
  }

  private OlderCopyCheck olderCopyCheck(ChangeSource store) {
    return new OlderCopyCheck(
        id,
        store.state(),
        disk.current().newestSeq,
        this::mark,
        epochs.load(),
        this::hasOpened,
        this::isForeign);
  }

  /** Without the rule, whatever is newer than the former epoch counts as this life's own. */
  boolean hasOpened(long epoch) {
    return !world.setup().rules().keep(Rule.FOREIGN_EPOCH_STOPS) || epochs.hasOpened(epoch);
  }

  boolean isForeign(long epoch) {
    return epochs.isForeign(epoch)
        && !world.setup().rules().leftOut().contains(Rule.FOREIGN_EPOCH_STOPS);
  }

  int mark(long seq) {
    return world.setup().rules().keep(Rule.MARKED_CHANGES) ? disk.current().mark(seq) : 0;
  }

  private boolean sabotaged(Sabotage how) {
    return world.setup().sabotage().contains(how);
  }

  private BiFunction<LogId, ByteString, ByteString> rewriter() {
    Resender resender = new Resender(disk);
    return world.setup().sabotage().contains(Sabotage.NEW_BYTES_AT_RETRY)
        ? resender::rewrite
        : (log, entry) -> entry;
  }

  /** The process dies, with all that it had in memory. */
  void stop() {
    world.logs().stopped(id);
    Life ended = life;
    if (ended != null) {
      ended.logs().die();
      world.captures().processDied(id);
      hazard.disarm();

      donation = null;
      donorWaits = false;
      life = null;
    }
  }

  /** The file is lost; a new one takes its place. */
  void replaceFile() {
    Trace.print("  n%d loses its file", id);
    disk.replace(world.nextFile());
  }

  /** Hands over what the copy of a log has committed, up to an index. */
  void deliver(int log, long upTo) {
    life().logs().follow(log, upTo);
  }

  /** The copies of the logs are lost; they are fetched again. */
  void loseCopies() {
    Trace.print("  n%d loses its copies", id);
    Arrays.fill(floors, Floor.NONE);
    world.logs().lost(id);
  }

  /** Up to where its own logs say that this node must stand. */
  private long ownFloor() {
    return Arrays.stream(floors).mapToLong(Floor::position).max().orElse(-1);
  }

  /** Whether the raft of this node would stand for election, and could win. */
  boolean mayLead(int log) {
    return isUp()
        && !dead
        && unreachable != EVERYTHING
        && world.logs().log(log).copy(id).isWhole()
        && (floors[log].ahead() || disk.durable().position >= floors[log].position());
  }

  /** Whether this node has, on disk, what its own logs do not have any more. */
  private boolean isNotBehind() {
    return disk.durable().position >= ownFloor();
  }

  /**
   * Whether this node has on disk all that it ever had, or what took its place, and the state that
   * belongs to its logs: where they went on before it, or may do so at any moment, only the donor
   * of its snapshot has that.
   */
  boolean isWhole() {
    return restores.areOver()
        && isNotBehind()
        && !donorWaits
        && copies().stream().allMatch(RaftCopy::isWhole)
        && world.logs().isMember(id);
  }

  /** The position that this node needs a snapshot for; -1 when it needs none. */
  long snapshotNeeded() {
    long needed = Math.max(Floors.needed(life().logs()), life().skips().needed());
    return needed > disk.current().position ? needed : -1;
  }

  /** Goes on with a snapshot for another node; empty until it is complete. */
  Optional<Snapshot> donate(int maxRows, ProtocolRules rules) {
    Donation current = donation;
    if (current == null) {
      world.coverage().count(Event.DONATIONS);
      current = Installs.begin(life(), maxRows, rules);
      donation = current;
    }
    try {
      if (!current.step()) {
        world.coverage().count(Event.DONATIONS_WITH_TAIL);
        return Optional.empty();
      }
    } catch (IllegalStateException e) {
      world.coverage().count(Event.DONATIONS_GIVEN_UP);
      giveUpDonation();
      return Optional.empty();
    }
    Snapshot snapshot = current.seal();
    giveUpDonation();
    world.checker().donated(id, MemorySnapshot.of(snapshot));
    return Optional.of(snapshot);
  }

  /** Whether a snapshot lacks writes of this node that are not ordered yet. */
  boolean isDonating() {
    return donation != null;
  }

  /** Nobody waits for the snapshot any more. */
  void giveUpDonation() {
    Donation current = donation;
    donation = null;
    if (current != null) {
      current.close();
    }
  }

  /** Whether everything that this node has to do is done. */
  boolean isQuiet() {
    ReplicaState state = disk.current().state();
    Origin.Progress progress = life().origin().progress();
    return state.position() == world.logs().log(0).lastProposed()
        && progress.ready()
        && progress.inFlight() == 0
        && disk.current().settledSeq >= disk.current().newestSeq
        && life().chunks().open() == 0
        && life().chunks().openChunks().isEmpty()
        && snapshotNeeded() < 0;
  }

  String describe() {
    MemoryFile file = disk.current();
    return "n%d: position %d of %d, pending %d, open %d, %s, copies %s from %s"
        .formatted(
            id,
            file.position,
            world.logs().log(0).end(),
            file.pending().size(),
            life().chunks().open(),
            life().origin().progress(),
            copies(),
            Arrays.toString(floors));
  }

  private List<RaftCopy> copies() {
    return IntStream.range(0, floors.length)
        .mapToObj(log -> world.logs().log(log).copy(id))
        .toList();
  }
}
