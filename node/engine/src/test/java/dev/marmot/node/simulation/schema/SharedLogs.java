package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.order.EntryParser;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.raft.OrderedLogs.Listener;
import dev.marmot.sqlite.ChangeSetId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * The logs of a cluster, each in one order, with copies that lag behind. What Raft itself can do is
 * simulated elsewhere. Confined to the test's thread.
 */
final class SharedLogs {
  /** As while their copies are opened again. */
  boolean shardsUnreadable;

  private static final long TERM = 1;
  private static final int SHARDS = 2;

  private final List<List<ByteString>> logs = new ArrayList<>();
  private final List<Proposal> proposals = new ArrayList<>();

  private final List<Proposal> stalled = new ArrayList<>();

  private record Proposal(
      Copy from, LogId log, ByteString entry, CompletableFuture<LogPosition> answer) {}

  SharedLogs() {
    for (int i = 0; i <= SHARDS; i++) {
      logs.add(new ArrayList<>());
    }
  }

  /** Commits one of the proposals, not always the oldest; false when there is none. */
  boolean commitOne(RandomGenerator random) {
    if (proposals.isEmpty()) {
      return false;
    }
    Proposal proposal = proposals.remove(random.nextInt(proposals.size()));
    List<ByteString> log = logs.get(proposal.log().number());
    log.add(proposal.entry());
    if (proposal.from().alive) {
      proposal.answer().complete(new LogPosition(TERM, log.size() - 1L));
    }
    return true;
  }

  /** Commits all proposals, those for the order log as one entry. */
  void commitPacked(RandomGenerator random) {
    List<Proposal> packed = proposals.stream().filter(it -> it.log().equals(LogId.ORDER)).toList();
    proposals.removeAll(packed);
    commitAll(random);
    if (!packed.isEmpty()) {
      List<ByteString> order = logs.get(LogId.ORDER.number());
      order.add(ByteString.copyFrom(packed.stream().map(Proposal::entry).toList()));
      packed.forEach(it -> it.answer().complete(new LogPosition(TERM, order.size() - 1L)));
    }
  }

  /** Later proposals overtake the present ones, until {@link #resume}. */
  void stall() {
    stalled.addAll(proposals);
    proposals.clear();
  }

  void resume() {
    proposals.addAll(stalled);
    stalled.clear();
  }

  void commitAll(RandomGenerator random) {
    boolean more = true;
    while (more) {
      more = commitOne(random);
    }
  }

  /** The change sets that are not the last part of their transactions. */
  Set<ChangeSetId> continued() {
    return logs.get(0).stream()
        .flatMap(entry -> EntryParser.orderLogEntry(0, entry).stream())
        .flatMap(entry -> entry.getItemsList().stream())
        .map(OrderItem::getRecord)
        .filter(record -> record.getContinued())
        .map(record -> ChangeSetId.of(record.getId()))
        .collect(Collectors.toSet());
  }

  /** What a start finds on its disk. */
  OrderedLogs stored() {
    Copy all = new Copy();
    Arrays.setAll(all.committed, log -> logs.get(log).size() - 1);
    return all;
  }

  /** What a process of a node sees of them, from their beginning. */
  final class Copy implements OrderedLogs {
    private final long[] committed = new long[SHARDS + 1];
    private boolean alive = true;
    Floor floor = Floor.NONE;

    Copy() {
      Arrays.fill(committed, -1);
    }

    void die() {
      alive = false;
    }

    /** Hands over the next entries of all logs, at most so many of each. */
    void deliver(int most, Listener listener) {
      for (int log = committed.length - 1; log >= 0; log--) {
        long end = Math.min(logs.get(log).size(), committed[log] + 1 + most);
        while (committed[log] + 1 < end) {
          long index = ++committed[log];
          ByteString entry = logs.get(log).get((int) index);
          listener.committed(new LogId(log), new LogPosition(TERM, index), entry);
        }
      }
    }

    boolean isCurrent() {
      return committed[0] + 1 == logs.get(0).size();
    }

    @Override
    public int shards() {
      return SHARDS;
    }

    @Override
    public int allShards() {
      return SHARDS;
    }

    @Override
    public CompletionStage<LogPosition> propose(LogId log, ByteString entry) {
      assertThat(entry.size()).as("bytes of an entry, which Raft bounds").isLessThan(2_000_000);
      CompletableFuture<LogPosition> answer = new CompletableFuture<>();
      proposals.add(new Proposal(this, log, entry, answer));
      return answer;
    }

    @Override
    public Read read(LogId log, long index) {
      if (shardsUnreadable && !log.isOrderLog()) {
        return new Unavailable("it is being opened");
      }
      return index <= committed[log.number()]
          ? new Entry(TERM, logs.get(log.number()).get((int) index))
          : new Unavailable("not here yet");
    }

    @Override
    public long committed(LogId log) {
      return committed[log.number()];
    }

    @Override
    public Floor floor(LogId log) {
      return floor;
    }

    @Override
    public void raiseFloor(LogId log, Floor floor) {
      throw new UnsupportedOperationException("nobody purges here");
    }
  }
}
