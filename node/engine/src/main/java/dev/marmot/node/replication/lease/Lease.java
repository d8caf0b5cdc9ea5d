package dev.marmot.node.replication.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.proto.v1.LeaseRelease;
import dev.marmot.proto.v1.LeaseRequest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** The grants that this node has collected. Times are milliseconds of {@link #now}. Thread-safe. */
public final class Lease {
  private static final long ORIGIN = System.nanoTime();

  private final int self;
  private final long process;
  private final long millis;
  private final LongSupplier clock;
  private final Set<LeaseRule> leftOut;

  @GuardedBy("this")
  private final Map<Integer, Long> grants = new HashMap<>();

  @GuardedBy("this")
  private long sent;

  @GuardedBy("this")
  private long released;

  private volatile long expiry;

  /** A request, and when it was made. Immutable. */
  record Asked(LeaseRequest request, long at) {}

  public Lease(int self, Duration length) {
    this(self, new SecureRandom().nextLong(), length, Lease::now, Set.of());
  }

  public Lease(
      int self, long process, Duration length, LongSupplier clock, Set<LeaseRule> leftOut) {
    this.self = self;
    this.process = process;
    this.millis = length.toMillis();
    this.clock = clock;
    this.leftOut = leftOut;
  }

  /** A clock that setting the time of day does not move. */
  public static long now() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - ORIGIN);
  }

  /** The present time on its clock. */
  long time() {
    return clock.getAsLong();
  }

  public long length() {
    return millis;
  }

  synchronized Asked ask(long term, boolean elected, List<Integer> successors) {
    return new Asked(
        LeaseRequest.newBuilder()
            .setNode(self)
            .setProcess(process)
            .setSent(++sent)
            .setTerm(term)
            .setElected(elected)
            .setMillis(millis)
            .addAllSuccessors(successors)
            .build(),
        clock.getAsLong());
  }

  /** A member has granted a request; only voters count. */
  synchronized void granted(Asked asked, int member, Set<Integer> voters) {
    if (asked.request().getSent() < released && !leftOut.contains(LeaseRule.FORGET_RELEASED)) {
      return;
    }
    long from = leftOut.contains(LeaseRule.COUNT_FROM_REQUEST) ? clock.getAsLong() : asked.at();
    grants.merge(member, from + millis, Math::max);
    List<Long> ends = new ArrayList<>();
    for (int voter : voters) {
      ends.add(grants.getOrDefault(voter, 0L));
    }
    ends.sort(Comparator.reverseOrder());
    if (!ends.isEmpty()) {
      expiry = Math.max(expiry, ends.get(ends.size() / 2));
    }
  }

  /** Gives all grants up, at once; the result tells the voters. */
  synchronized LeaseRelease release(int successor) {
    grants.clear();
    expiry = 0;
    released = ++sent;
    return LeaseRelease.newBuilder()
        .setNode(self)
        .setProcess(process)
        .setSent(released)
        .setSuccessor(successor)
        .build();
  }

  /** For how long no other node can get the lease. */
  public long left() {
    return Math.max(0, expiry - clock.getAsLong());
  }

  /** For how long it may be used. The last quarter is the application's time to stop. */
  public long usable() {
    return Math.max(0, left() - millis / 4);
  }
}
