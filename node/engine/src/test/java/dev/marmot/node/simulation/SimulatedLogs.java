package dev.marmot.node.simulation;

import com.google.protobuf.ByteString;
import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;

/**
 * The raft logs as one process of one node sees them: its copies lag behind, its proposals travel
 * through the {@link Network}. Confined to the simulation's thread.
 */
final class SimulatedLogs implements OrderedLogs {
  private final int node;
  private final RaftGroups groups;
  private final Network network;
  private final Hazard hazard;
  private final BiFunction<LogId, ByteString, ByteString> rewriter;
  private final Listener listener;
  private final long[] committed;
  private final int[] closed;
  private final Floor[] floors;
  private final LongSupplier durablePosition;
  private int shards;
  private boolean alive = true;

  /** Floors of leaders that copies of this process met, with the permission to skip to them. */
  private final Map<Integer, Meeting> meetings = new HashMap<>();

  private record Meeting(RaftMessage.Purged hole, CompletableFuture<Floor> allowed) {}

  /** The disk that holds the copies of a node. */
  record Disk(Floor[] floors, LongSupplier durablePosition) {}

  /**
   * @param rewriter changes what is proposed; a correct node's changes nothing
   */
  SimulatedLogs(
      int node,
      RaftGroups groups,
      Network network,
      Hazard hazard,
      BiFunction<LogId, ByteString, ByteString> rewriter,
      Listener listener,
      Disk disk) {
    this.node = node;
    this.groups = groups;
    this.network = network;
    this.hazard = hazard;
    this.rewriter = rewriter;
    this.listener = listener;
    this.committed = new long[groups.logs()];
    this.closed = new int[groups.logs()];
    this.floors = disk.floors();
    this.durablePosition = disk.durablePosition();
    this.shards = groups.shards();
    for (int log = 0; log < committed.length; log++) {
      committed[log] = floors[log].index() - 1;
    }
  }

  int node() {
    return node;
  }

  /** Whether the process still lives: a dead one gets no answers. */
  boolean alive() {
    return alive;
  }

  void die() {
    alive = false;
  }

  @Override
  public int shards() {
    return shards;
  }

  /** So many data shards get new entries from now on; each node hears of it when it does. */
  void use(int some) {
    shards = some;
  }

  @Override
  public int allShards() {
    return groups.shards();
  }

  @Override
  public CompletionStage<LogPosition> propose(LogId log, ByteString entry) {
    CompletableFuture<LogPosition> answer = new CompletableFuture<>();
    hazard.pass();
    network.propose(this, log.number(), rewriter.apply(log, entry), answer);
    hazard.pass();
    return answer;
  }

  @Override
  public Read read(LogId log, long index) {
    hazard.pass();
    if (closed[log.number()] > 0) {
      closed[log.number()]--;
      return new Unavailable("the log is being opened again");
    }
    if (index < floors[log.number()].index() || index > committed[log.number()]) {
      return new Unavailable("not here");
    }
    RaftMessage.Entry entry = groups.log(log.number()).copy(node).entry(index);
    return entry.bytes() == null ? new RaftOwn() : new Entry(entry.term(), entry.bytes());
  }

  /** A copy is opened again, and cannot be read so many times. */
  void reopen(int log, int reads) {
    closed[log] = reads;
  }

  @Override
  public long committed(LogId log) {
    return committed[log.number()];
  }

  @Override
  public Floor floor(LogId log) {
    return floors[log.number()];
  }

  @Override
  public void raiseFloor(LogId log, Floor floor) {
    hazard.pass();
    if (floor.index() <= floors[log.number()].index() || groups.keepsAll()) {
      return; // a copy that skipped meanwhile is farther
    }
    Violation.check(
        floor.index() <= committed[log.number()] + 1,
        "n%d purges %s up to %s, which it has not seen",
        node,
        log,
        floor);
    Violation.check(
        floor.position() <= durablePosition.getAsLong(),
        "n%d purges %s up to %s, with %d durable",
        node,
        log,
        floor,
        durablePosition.getAsLong());
    floors[log.number()] = floor;
    groups.log(log.number()).copy(node).purge(floor);
    hazard.pass();
  }

  /** Hands over what the copy of a log has committed, up to an index. */
  void follow(int log, long upTo) {
    RaftCopy copy = groups.log(log).copy(node);
    deliver(log, Math.min(upTo, copy.commit()));
    if (copy.met().isPresent()) {
      meet(copy, log, copy.met().get());
    } else {
      meetings.remove(log); // another leader still had what was missing
    }
  }

  /** The leader has purged what comes next: the copy skips it once the process allows that. */
  private void meet(RaftCopy copy, int log, RaftMessage.Purged hole) {
    RaftGroup group = groups.log(log);
    Floor floor = hole.floor();
    Meeting met = meetings.get(log);
    boolean stale = met != null && met.hole().floor().position() != floor.position();
    if (met == null || (stale && !met.allowed().isDone())) {
      group.happened(Event.FLOORS_MET);
      meetings.put(
          log, new Meeting(hole, listener.behind(new LogId(log), floor).toCompletableFuture()));
    } else if (met.allowed().isDone()) {
      meetings.remove(log);
      Floor from = met.allowed().join();
      Trace.print("  n%d skips in log %d to %s", node, log, from);
      group.happened(Event.SKIPS);
      group.happened(Event.SKIPS_BEFORE_STATE, from.ahead());
      floors[log] = from;
      copy.skip(from, met.hole());
      committed[log] = Math.max(committed[log], from.index() - 1);
      listener.skipped(new LogId(log), from);
    }
  }

  private void deliver(int log, long upTo) {
    for (long index = committed[log] + 1; index <= upTo; index++) {
      RaftMessage.Entry entry = groups.log(log).copy(node).entry(index);
      committed[log] = index;
      if (entry.bytes() != null) {
        listener.committed(new LogId(log), new LogPosition(entry.term(), index), entry.bytes());
      }
    }
  }
}
