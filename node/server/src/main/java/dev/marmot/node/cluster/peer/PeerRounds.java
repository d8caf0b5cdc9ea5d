package dev.marmot.node.cluster.peer;

import dev.marmot.raft.JobThread;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Asks the other members again and again, on a thread of its own. Thread-safe. */
final class PeerRounds implements AutoCloseable {
  private final NodeId self;
  private final Duration every;
  private final ScheduledExecutorService timer;

  PeerRounds(NodeId self, String job, Duration every) {
    this.self = self;
    this.every = every;
    this.timer = JobThread.open(self + "-" + job);
  }

  /**
   * Begins.
   *
   * @param members whom to ask
   * @param round one round; is given those members without this node
   */
  void start(Supplier<List<Member>> members, Consumer<List<Member>> round) {
    JobThread.repeat(
        timer,
        "polling the members",
        Duration.ZERO,
        every,
        () -> round.accept(others(members.get())));
  }

  private List<Member> others(List<Member> members) {
    return members.stream().filter(member -> !member.id().equals(self)).toList();
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
