package dev.marmot.node.cluster.start;

import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.node.cluster.peer.MembershipCalls;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.proto.v1.JoinReply;
import dev.marmot.proto.v1.JoinRequest;
import dev.marmot.raft.Failures;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import dev.marmot.raft.RemovedException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has this node made a member of a running cluster, and tries until it is one. Thread-safe; works
 * on a thread of its own.
 */
public final class Admission implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Admission.class);

  private static final Duration LIMIT = Duration.ofMinutes(60);
  private static final long PAUSE_MILLIS = 500;

  private final RaftNode raft;
  private final Member self;
  private final Consumer<Throwable> failed;
  private final Thread thread;
  private final boolean replace;
  private final boolean nonVoting;
  private final Duration lease;
  private JoinReply answer = JoinReply.getDefaultInstance();
  private volatile String waitsFor = "is not a member of the cluster yet";

  /**
   * @param failed told when this node will never be a member
   */
  public Admission(RaftNode raft, NodeConfig config, Consumer<Throwable> failed) {
    this.raft = raft;
    this.replace = config.raft().replace();
    this.nonVoting = config.availability().membership().nonVoting();
    this.self = config.member();
    this.lease = config.availability().election().lease();
    this.failed = failed;
    this.thread = new Thread(this::run, self.id() + "-admission");
    this.thread.setDaemon(true);
  }

  public void start() {
    thread.start();
  }

  private void run() {
    JoinRequest request =
        JoinRequest.newBuilder()
            .setMember(Identities.address(self))
            .setName(raft.name())
            .setReplace(replace)
            .setNonVoting(nonVoting)
            .build();
    try {
      // For one lease after its start this node grants none. A primary that needs its vote from
      // now on can bridge half of that.
      if (!nonVoting && !raft.name(self.id()).equals(Optional.of(raft.name()))) {
        Thread.sleep(lease.toMillis() / 2);
      }
      while (!asked(request)) {
        Thread.sleep(PAUSE_MILLIS); // nobody tells when a member can answer
      }
      if (answer.getRemoved()) {
        failed.accept(new RemovedException(self.id()));
      } else if (!answer.getRefusal().isEmpty()) {
        failed.accept(
            new IllegalStateException(
                "cannot join as node %d: %s".formatted(self.id().value(), answer.getRefusal())));
      } else {
        waitsFor = "";
        log.atInfo().log("joined the cluster");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the node closes
    }
  }

  private boolean asked(JoinRequest request) throws InterruptedException {
    for (Member member : raft.members()) {
      NodeId node = member.id();
      if (node.equals(self.id())) {
        continue;
      }
      try {
        answer =
            MembershipCalls.JOIN
                .call(raft.to(node), request, LIMIT)
                .get(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        return true;
      } catch (ExecutionException | TimeoutException e) {
        Throwable cause = Failures.root(e);
        waitsFor = "is not a member of the cluster yet: " + node + ": " + cause.getMessage();
        log.atWarn()
            .addKeyValue("asked", node)
            .addKeyValue("reason", cause.getMessage())
            .log("not a member yet, retrying");
      }
    }
    return false;
  }

  /** What this node is waiting for; empty when it is a member. */
  public Optional<String> state() {
    return Optional.of(waitsFor).filter(reason -> !reason.isEmpty());
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
