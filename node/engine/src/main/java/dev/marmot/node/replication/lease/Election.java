package dev.marmot.node.replication.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.proto.v1.Candidate;
import dev.marmot.proto.v1.LeaseRelease;
import dev.marmot.proto.v1.LeaseReply;
import dev.marmot.sqlite.WriterTerm;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Renews the primary's lease, or stands for election when that has expired. A candidate first gets
 * the lease from a majority, then proposes its term to the order log. Thread-safe; {@link #step}
 * belongs to one thread.
 */
public final class Election {
  /** Among candidates that can take over, the better one first. */
  public static final Comparator<Map.Entry<Integer, Candidate>> BEST_FIRST =
      Comparator.comparing((Map.Entry<Integer, Candidate> one) -> one.getValue().getLagging())
          .thenComparing(one -> !one.getValue().getPreferred())
          .thenComparing(Map.Entry::getKey);

  private static final int RENEWALS_PER_LEASE = 10;
  private static final long ASK_AGAIN_MILLIS = 40;
  private static final long PROPOSE_AGAIN_MILLIS = 200;
  private static final long ROUND_MILLIS = 400;

  /** Between the turns of two candidates, so that they do not split the votes. */
  private static final long TURN_MILLIS = 200;

  private final int self;
  private final Electorate electorate;
  private final RandomGenerator random;
  private final LeaseVoter voter;
  private final Lease lease;
  private final Runnable wake;
  private final Map<Integer, Candidate> others = new ConcurrentHashMap<>();

  @GuardedBy("this")
  private long term = -1;

  @GuardedBy("this")
  private long quietUntil;

  @GuardedBy("this")
  private long offeredUntil;

  @GuardedBy("this")
  private long askAt;

  @GuardedBy("this")
  private long proposeAt;

  @GuardedBy("this")
  private long roundEnd = -1;

  @GuardedBy("this")
  private boolean asking;

  private volatile boolean bidding;

  /**
   * What this node is at a step. Immutable.
   *
   * @param sound whether it can go on as the primary
   */
  public record Situation(
      WriterTerm term, Set<Integer> voters, Candidate candidate, boolean sound) {}

  public Election(
      int self,
      Electorate electorate,
      LeaseVoter voter,
      Lease lease,
      RandomGenerator random,
      Runnable wake) {
    this.self = self;
    this.electorate = electorate;
    this.random = random;
    this.voter = voter;
    this.lease = lease;
    this.wake = wake;
  }

  /** Returns the time of the next step. */
  public synchronized long step(Situation is, long now) {
    if (is.term().number() != term) {
      quietUntil = term < 0 ? 0 : now + lease.length(); // the new primary may not have asked yet
      term = is.term().number();
      offeredUntil = 0;
      askAt = 0;
      roundEnd = -1;
    }
    LeaseVoter.Known known = voter.known();
    if (now < offeredUntil) {
      return offeredUntil;
    } else if (known.primary() == self && is.sound()) {
      return ask(is, known.term(), true, now);
    } else if (known.term() > term) {
      return now + TURN_MILLIS; // a lease that is left runs out
    } else if (bidding && !is.term().hasPrimary()) {
      return ask(is, term + 1, false, now);
    } else if (is.term().hasPrimary()
        && is.term().primary() != self
        && is.candidate().getObstacle().isEmpty()) {
      return stand(is, now);
    }
    if (lease.left() == 0 || is.term().primary() != self) {
      withdraw(0);
    }
    return Long.MAX_VALUE;
  }

  private synchronized long stand(Situation is, long now) {
    if (roundEnd < 0) {
      withdraw(0);
      long turn = Math.max(quietUntil, voter.expiry()) + TURN_MILLIS * rank(is);
      if (!voter.isOfferedTo(self) && (now < turn || is.candidate().getLagging())) {
        return Math.max(turn, now + ASK_AGAIN_MILLIS);
      }
      roundEnd = now + ROUND_MILLIS;
      askAt = 0;
      proposeAt = 0;
    }
    if (lease.usable() > 0) {
      propose(is.term(), now);
      return Math.min(proposeAt, ask(is, term + 1, false, now));
    } else if (now < roundEnd) {
      return ask(is, term + 1, false, now);
    }
    withdraw(0);
    quietUntil = now + random.nextLong(TURN_MILLIS);
    return quietUntil;
  }

  /** How many nodes stand before this one. */
  public int rank(Situation is) {
    List<Integer> named = voter.known().successors();
    if (named.contains(self)) {
      return named.indexOf(self);
    }
    int place =
        (int)
            is.voters().stream().filter(node -> node < self && node != is.term().primary()).count();
    return named.size() + place + (is.candidate().getPreferred() ? 0 : is.voters().size() - 1);
  }

  private synchronized void propose(WriterTerm before, long now) {
    if (now >= proposeAt) {
      proposeAt = now + PROPOSE_AGAIN_MILLIS;
      propose(before, self, before.standbyWrites());
    }
  }

  /** Safe to repeat: only one proposal for a term has an effect. */
  public void propose(WriterTerm before, int primary, boolean standbyWrites) {
    electorate.propose(EntryBuilder.term(before, primary, standbyWrites));
  }

  private synchronized long ask(Situation is, long number, boolean elected, long now) {
    if (now >= askAt) {
      asking = true;
      long renewal = lease.length() / RENEWALS_PER_LEASE;
      askAt = now + (lease.usable() > 0 ? renewal : Math.min(renewal, ASK_AGAIN_MILLIS));
      Lease.Asked asked = lease.ask(number, elected, successors());
      for (int member : electorate.members()) {
        var unused =
            electorate
                .ask(member, asked.request())
                .whenComplete((reply, failure) -> answered(asked, member, reply, is.voters()));
      }
    }
    return askAt;
  }

  /** A member that does not answer is reported by the watch of the peers. */
  private void answered(
      Lease.Asked asked, int member, @Nullable LeaseReply reply, Set<Integer> voters) {
    if (reply == null) {
      others.remove(member);
      return;
    }
    others.put(member, reply.getCandidate());
    voter.learn(reply.getTerm(), reply.getPrimary());
    if (reply.getGranted()) {
      boolean had = lease.usable() > 0;
      lease.granted(asked, member, voters);
      if (!had && lease.usable() > 0) {
        wake.run();
      }
    }
  }

  private List<Integer> successors() {
    return others.entrySet().stream()
        .filter(one -> one.getKey() != self && one.getValue().getObstacle().isEmpty())
        .sorted(BEST_FIRST)
        .map(Map.Entry::getKey)
        .toList();
  }

  private synchronized void withdraw(int successor) {
    roundEnd = -1;
    if (asking) {
      asking = false;
      LeaseRelease release = lease.release(successor);
      electorate.members().forEach(member -> electorate.release(member, release));
    }
  }

  /** Gives the lease to a successor. If that proposes no term in time, this node asks again. */
  public synchronized void offer(int successor) {
    offeredUntil = lease.time() + lease.length();
    withdraw(successor);
  }

  /** Holds the lease, or stops doing so, in a cluster that is about to get its first primary. */
  public void bid(boolean on) {
    bidding = on;
    wake.run();
  }

  public boolean isBidding() {
    return bidding;
  }
}
