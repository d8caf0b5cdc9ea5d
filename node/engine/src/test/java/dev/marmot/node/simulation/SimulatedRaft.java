package dev.marmot.node.simulation;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.EpochCounter;
import dev.marmot.node.replication.order.EpochHistory;
import dev.marmot.node.replication.retention.Skips;
import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The simulated Raft groups and their network, for a fixed set of members that bring their own
 * stores. Confined to the simulation's thread.
 */
public final class SimulatedRaft {
  private final Coverage coverage = new Coverage();
  private final List<Member> members = new ArrayList<>();
  private final RaftGroups groups;
  private final Network network;
  private boolean slowDisks;

  public SimulatedRaft(int nodes, int shards) {
    groups = new RaftGroups(new Hosts(nodes, shards), (entry, index) -> {}, entry -> {});
    network =
        new Network(groups, (node, log, entry) -> {}, id -> member(id).isIsolated(), coverage);
    for (int id = 1; id <= nodes; id++) {
      members.add(new Member(id));
    }
  }

  public Member member(int id) {
    return members.get(id - 1);
  }

  /** Whether the logs drop every entry that their node no longer needs, or keep all. */
  public void compact(boolean eagerly) {
    groups.keepAll(!eagerly);
  }

  /** Whether log entries are synced late, so that a power loss takes more of them. */
  public void slowDisks(boolean slow) {
    slowDisks = slow;
  }

  /** Delivers a few messages. Some proposals and replies are lost, repeated or reordered. */
  public void step(RandomGenerator random) {
    dismissLeaders();
    network.step(random);
  }

  /** Elects missing leaders, and commits all proposals that can reach a majority. */
  public void settle() {
    dismissLeaders();
    network.settle(this::mayLead);
  }

  /** The election timer of some member fires in some log. */
  public void elect(RandomGenerator random) {
    int log = random.nextInt(groups.logs());
    groups.log(log).elect(mayLead(log), random);
  }

  /** Proposes an entry of the order log as an operator would; it may get lost. */
  public void propose(ByteString entry) {
    network.proposeFromOutside(LogId.ORDER.number(), entry);
  }

  /** Whether no proposal or reply is in flight. */
  public boolean isIdle() {
    return network.isEmpty();
  }

  /** The position that all nodes must reach. */
  public long position() {
    return groups.log(LogId.ORDER.number()).lastProposed();
  }

  /** How often each event has happened, by its name. */
  public Map<String, Long> events() {
    return Arrays.stream(Event.values())
        .filter(event -> coverage.of(event) > 0)
        .collect(Collectors.toMap(event -> "Raft: " + event, coverage::of));
  }

  private void dismissLeaders() {
    for (int log = 0; log < groups.logs(); log++) {
      groups.log(log).dismiss(mayLead(log));
    }
  }

  /** A leader that is cut off does not notice at once, so it is not dismissed. */
  private IntPredicate mayLead(int log) {
    return id ->
        member(id).isComplete(log) && (!member(id).cut.get(log) || groups.log(log).leads(id));
  }

  /** One node's Raft directory, and its connections while its process runs. */
  public final class Member {
    private final int id;
    private final Floor[] floors = new Floor[groups.logs()];
    private final BitSet cut = new BitSet();
    private final SimulatedEpochs epochs = new SimulatedEpochs(new Hazard());
    private long durablePosition = -1;
    private @Nullable SimulatedLogs logs;

    private Member(int id) {
      this.id = id;
      Arrays.fill(floors, Floor.NONE);
    }

    public EpochCounter epochs() {
      return epochs;
    }

    /** Opens the logs for a new process. */
    public OrderedLogs start(ChunkIndex chunks, Skips skips, RandomGenerator random) {
      groups.started(id, random);
      logs =
          new SimulatedLogs(
              id,
              groups,
              network,
              new Hazard(),
              (log, entry) -> entry,
              new Handover(chunks, skips),
              new SimulatedLogs.Disk(floors, () -> durablePosition));
      return logs;
    }

    /** What is on the disk. */
    public OrderedLogs stored() {
      return new SimulatedStoredLogs(
          IntStream.range(0, floors.length).mapToObj(this::disk).toList());
    }

    private RaftDisk disk(int log) {
      return groups.log(log).copy(id).disk();
    }

    public void stop() {
      groups.stopped(id);
      logs().die();
      logs = null;
    }

    private SimulatedLogs logs() {
      return Objects.requireNonNull(logs, "the node is down");
    }

    /** The database file survives a power loss at this position. */
    public void synced(long position) {
      durablePosition = position;
    }

    /** Drops some of the entries that were not synced. */
    public void losePower(RandomGenerator random) {
      groups.lostPower(id, random);
    }

    /** An empty directory replaces this one, and continues after the node's newest known epoch. */
    public void loseDirectory(long epoch) {
      Arrays.fill(floors, Floor.NONE);
      groups.lost(id);
      epochs.putBack(EpochHistory.after(epoch));
    }

    /** Hands a random part of the committed entries to the process. */
    public void deliverSome(RandomGenerator random) {
      for (int log = 0; log < floors.length; log++) {
        deliver(log, logs().committed(new LogId(log)) + random.nextInt(6));
      }
    }

    public void deliverAll() {
      for (int log = 0; log < floors.length; log++) {
        deliver(log, Long.MAX_VALUE);
      }
    }

    /** Ratis commits only what its own copy has synced ({@code RaftLogBase.updateCommitIndex}). */
    private void deliver(int log, long upTo) {
      logs().follow(log, Math.min(upTo, disk(log).synced()));
    }

    /** The next few reads of one log fail. */
    public void reopenLog(RandomGenerator random) {
      logs().reopen(random.nextInt(floors.length), 1 + random.nextInt(5));
    }

    public void isolate() {
      cut.set(0, floors.length);
    }

    /** Cuts the connections of one log. */
    public void stallLog(RandomGenerator random) {
      cut.set(random.nextInt(floors.length));
    }

    public void reconnect() {
      cut.clear();
    }

    public boolean isIsolated() {
      return cut.cardinality() == floors.length;
    }

    public boolean leadsOrderLog() {
      return groups.log(LogId.ORDER.number()).leads(id);
    }

    /** Whether the node runs, and its logs and file have everything that it ever acknowledged. */
    public boolean isComplete() {
      return IntStream.range(0, floors.length)
          .allMatch(log -> isComplete(log) && durablePosition >= floors[log].position());
    }

    private boolean isComplete(int log) {
      return logs != null
          && groups.log(log).copy(id).isWhole()
          && (floors[log].ahead() || durablePosition >= floors[log].position());
    }
  }

  private final class Hosts implements RaftHosts {
    private final int founders;
    private final int shards;

    Hosts(int founders, int shards) {
      this.founders = founders;
      this.shards = shards;
    }

    @Override
    public int founders() {
      return founders;
    }

    @Override
    public int shards() {
      return shards;
    }

    @Override
    public boolean reaches(int node, int log) {
      return !member(node).cut.get(log);
    }

    @Override
    public boolean isDead(int node) {
      return false;
    }

    @Override
    public boolean has(Setup.Ground ground) {
      return ground == Setup.Ground.SLOW_DISKS && slowDisks;
    }

    @Override
    public boolean has(Sabotage sabotage) {
      return false;
    }

    @Override
    public Coverage coverage() {
      return coverage;
    }
  }
}
