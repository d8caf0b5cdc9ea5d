package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** One node's copies of Raft logs that all nodes share in memory. Confined to the test's thread. */
final class MemoryLogs implements OrderedLogs {
  static final int SHARDS = 2;

  /** What is committed, and what is on its way. */
  static final class Shared {
    final List<List<ByteString>> logs =
        Stream.<List<ByteString>>generate(ArrayList::new).limit(SHARDS + 1).toList();
    final List<Proposal> proposals = new ArrayList<>();

    /** Commits a proposal. With faults it may be lost, repeated later, or lose its answer. */
    void decide(int which, Random chance, boolean faults) {
      Proposal proposal = proposals.remove(which);
      int fate = faults ? chance.nextInt(8) : Integer.MAX_VALUE;
      if (fate == 1) {
        proposals.add(proposal);
      } else if (fate > 1) {
        List<ByteString> log = logs.get(proposal.log());
        log.add(proposal.entry());
        if (fate > 2) {
          proposal.answer().complete(new LogPosition(1, log.size() - 1));
        }
      }
      proposal.answer().completeExceptionally(new IOException("no answer"));
    }
  }

  record Proposal(int log, ByteString entry, CompletableFuture<LogPosition> answer) {}

  private final Shared shared;
  private final long[] committed = new long[SHARDS + 1];
  private final Floor[] floors = new Floor[SHARDS + 1];
  private final Map<Integer, CompletableFuture<Floor>> skips = new HashMap<>();

  MemoryLogs(Shared shared) {
    this.shared = shared;
    Arrays.fill(floors, Floor.NONE);
    restart();
  }

  /** A new process knows only its floors. */
  void restart() {
    Arrays.setAll(committed, log -> floors[log].index() - 1);
    skips.clear();
  }

  /** Learns what is committed in a log, if one of the others still has it. */
  void catchUp(int log, List<MemoryLogs> others, Listener listener) {
    Floor start =
        others.stream()
            .map(other -> other.floors[log])
            .min(Comparator.comparingLong(Floor::index))
            .orElse(Floor.NONE);
    if (committed[log] + 1 >= start.index()) {
      committed[log] = shared.logs.get(log).size() - 1L;
      return;
    }
    CompletableFuture<Floor> skip =
        skips.computeIfAbsent(
            log, same -> listener.behind(new LogId(log), start).toCompletableFuture());
    if (skip.isDone()) {
      skips.remove(log);
      floors[log] = skip.join();
      committed[log] = floors[log].index() - 1;
    }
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
    assertThat(entry.size()).isLessThan(496 << 10);
    Proposal proposal = new Proposal(log.number(), entry, new CompletableFuture<>());
    shared.proposals.add(proposal);
    return proposal.answer();
  }

  @Override
  public Read read(LogId log, long index) {
    return index < floor(log).index() || index > committed(log)
        ? new Unavailable("not here")
        : new Entry(1, shared.logs.get(log.number()).get((int) index));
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
    if (floor.index() > floor(log).index()) {
      floors[log.number()] = floor;
    }
  }
}
