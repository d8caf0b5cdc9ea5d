package dev.marmot.node.replication.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.proto.v1.LeaseRelease;
import dev.marmot.proto.v1.LeaseReply;
import dev.marmot.proto.v1.LeaseRequest;
import dev.marmot.sqlite.WriterTerm;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Grants the lease to one node at a time. It needs no database. Thread-safe. */
public final class LeaseVoter {
  private static final int UNKNOWN = -1;

  private final Supplier<WriterTerm> applied;
  private final LongSupplier millis;
  private final Set<LeaseRule> leftOut;
  private volatile Runnable onNews = () -> {};

  @GuardedBy("this")
  private LeaseRequest grant = LeaseRequest.newBuilder().setNode(UNKNOWN).build();

  @GuardedBy("this")
  private long expiry;

  @GuardedBy("this")
  private boolean offered;

  /** To whom the primary has handed the lease while this node, just started, granted none. */
  @GuardedBy("this")
  private int offeredAtStart;

  @GuardedBy("this")
  private Known heard = new Known(0, 0, List.of());

  /**
   * The newest term that a node knows. Immutable.
   *
   * @param successors as the last primary named them
   */
  public record Known(long term, int primary, List<Integer> successors) {}

  /**
   * @param lease the longest that this node may have granted before its start
   * @param applied the term of this node's file; {@link WriterTerm#NONE} without one
   */
  public LeaseVoter(Duration lease, Supplier<WriterTerm> applied) {
    this(lease, applied, Lease::now, Set.of());
  }

  public LeaseVoter(
      Duration lease, Supplier<WriterTerm> applied, LongSupplier millis, Set<LeaseRule> leftOut) {
    this.applied = applied;
    this.millis = millis;
    this.leftOut = leftOut;
    this.expiry =
        millis.getAsLong() + (leftOut.contains(LeaseRule.WAIT_AFTER_START) ? 0 : lease.toMillis());
  }

  /** Sets who is woken by a newer term or an offer; it must not block. */
  public void onNews(Runnable wake) {
    onNews = wake;
  }

  public synchronized LeaseReply.Builder ask(LeaseRequest request) {
    if (request.getElected() && request.getTerm() >= known().term()) {
      boolean news = request.getTerm() > heard.term();
      heard = new Known(request.getTerm(), request.getNode(), request.getSuccessorsList());
      if (news) {
        onNews.run();
      }
    }
    Known known = known();
    long now = millis.getAsLong();
    boolean current =
        request.getElected() ? request.getTerm() == known.term() : request.getTerm() > known.term();
    boolean free =
        now >= expiry
            || grant.getNode() == request.getNode()
            || leftOut.contains(LeaseRule.ONE_HOLDER);
    if (current && free) {
      boolean overtaken =
          isOfHolder(request.getNode(), request.getProcess())
              && request.getSent() < grant.getSent();
      grant = overtaken ? grant : request;
      expiry = Math.max(expiry, now + request.getMillis());
      offered = false;
    }
    return LeaseReply.newBuilder()
        .setGranted(current && free)
        .setTerm(known.term())
        .setPrimary(known.primary());
  }

  private synchronized boolean isOfHolder(int node, long process) {
    return grant.getNode() == node && grant.getProcess() == process;
  }

  public synchronized void release(LeaseRelease release) {
    if (grant.getNode() == UNKNOWN && release.getNode() == known().primary()) {
      offeredAtStart = release.getSuccessor(); // the other voters can elect it meanwhile
      onNews.run();
    }
    boolean inOrder =
        release.getSent() > grant.getSent() || leftOut.contains(LeaseRule.RELEASE_IN_ORDER);
    if (!isOfHolder(release.getNode(), release.getProcess()) || !inOrder) {
      return;
    }
    offered = release.getSuccessor() != 0;
    expiry = millis.getAsLong() + (offered ? grant.getMillis() : 0);
    grant = LeaseRequest.newBuilder().setNode(release.getSuccessor()).build();
    if (offered) {
      onNews.run();
    }
  }

  /** Another voter has reported its newest term. */
  synchronized void learn(long term, int primary) {
    if (term > known().term()) {
      heard = new Known(term, primary, heard.successors());
      onNews.run();
    }
  }

  public synchronized Known known() {
    WriterTerm file = applied.get();
    return file.number() > heard.term()
        ? new Known(file.number(), file.primary(), heard.successors())
        : heard;
  }

  /** Whether the primary has handed the lease to this node. */
  synchronized boolean isOfferedTo(int node) {
    boolean named =
        grant.getNode() == UNKNOWN ? offeredAtStart == node : offered && grant.getNode() == node;
    return named && millis.getAsLong() < expiry;
  }

  /** When the present grant ends, or the last one ended. */
  public synchronized long expiry() {
    return expiry;
  }
}
