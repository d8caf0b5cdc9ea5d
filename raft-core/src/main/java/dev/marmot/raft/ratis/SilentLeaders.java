package dev.marmot.raft.ratis;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.raft.LogId;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.shaded.ratis.server.RaftServer;
import dev.marmot.shaded.ratis.server.impl.FollowerElection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Has this node stand for election soon after the leader of a log fell silent. Confined to its
 * thread.
 *
 * <p>Ratis (3.3.0) sleeps for a whole time-out, looks only then whether the leader was silent all
 * the time, and if not sleeps for another one. So it notices a silent leader after one to two
 * time-outs, by chance, and shorter time-outs would cost leaders that are only slow for a moment.
 * Here the followers look in time, and stand one after the other, so that they do not take votes
 * from each other. Ratis' own timers go on below this, except in logs that have rested: each of
 * them is a thread.
 *
 * <p>When a process ends, its system closes its connections. Then the followers do not wait. Where
 * only one of them has lost its connection, the others refuse it, and the leader stays.
 */
final class SilentLeaders {
  private static final Logger logger = LoggerFactory.getLogger(SilentLeaders.class);
  private static final long LATE_MILLIS = 200;

  private final LogCopies copies;
  private final Members members;
  private final ScheduledExecutorService thread;

  /** When each member closed its connection last. */
  private final Map<NodeId, Long> hungUp = new HashMap<>();

  private Future<?> next = CompletableFuture.completedFuture(null);
  private long due;
  private long awakeSince;

  SilentLeaders(LogCopies copies, Members members, ScheduledExecutorService thread) {
    this.copies = copies;
    this.members = members;
    this.thread = thread;
  }

  /**
   * How long to wait for a leader. Pure functions.
   *
   * <p>A leader speaks every 500 ms at least. Others refuse an election within a second of the last
   * message that they got, so the first one to stand waits almost as long as it takes until all of
   * them agree. The next one waits until the first had time to sync its vote and be elected: of two
   * that stand at once each refuses the other, and then waits a second for the silent one.
   */
  static final class Patience {
    private static final long FIRST = 1_400;
    private static final long AGAIN = 200;
    private static final long APART = 250;
    private static final long LAST = 4_000;
    private static final long OFTEN = 50;
    private static final long CALM = 500;

    private Patience() {}

    /** After how many milliseconds to look again at a leader that is silent for so many. */
    static long lookAgain(long silent) {
      return silent > LAST ? CALM : Math.max(OFTEN, Math.min(CALM, FIRST - silent));
    }

    /**
     * For how long it must have been quiet to stand now; empty to let it be.
     *
     * @param silent since the last message of a leader, in milliseconds
     * @param known whether a leader is known, so that this would be the first attempt
     * @param timed whether Ratis' own timer runs, to which it is left in the end
     * @param turn how many others are to stand before this node
     */
    static OptionalLong quiet(long silent, boolean known, boolean timed, int turn) {
      long first = FIRST + APART * turn;
      if (silent < first || (silent > LAST && timed)) {
        return OptionalLong.empty();
      }
      return OptionalLong.of(known && silent <= LAST ? first : AGAIN + APART * turn);
    }

    /**
     * How many others are to stand before this node: another order in each log, so that not one
     * node gets all that a silent one led.
     *
     * @param voters in order of their ids
     */
    static int turn(LogId log, List<NodeId> voters, NodeId silent, NodeId self) {
      List<NodeId> others = new ArrayList<>(voters);
      others.remove(silent);
      int place = others.indexOf(self);
      return place < 0 ? others.size() : Math.floorMod(place + log.number(), others.size());
    }
  }

  /** Ends with its thread, which belongs to the node. */
  void start() {
    due = System.nanoTime();
    awakeSince = due;
    thread.execute(this::round);
    copies.onHangUp(this::hungUp);
  }

  /** Thread-safe. */
  private void hungUp(NodeId member) {
    long now = System.nanoTime();
    later(() -> forget(member, now), 0);
  }

  private void forget(NodeId member, long nanos) {
    hungUp.put(member, nanos);
    for (LogId log : copies.logs()) {
      LogCopy.Told told = copies.copy(log).told();
      if (told != null && hasHungUp(told)) {
        copies
            .division(log)
            .ifPresent(
                division ->
                    FollowerElection.forgetLeader(
                        division, id -> RaftNames.node(id).equals(Optional.of(told.leader()))));
      }
    }
    next.cancel(false);
    round();
  }

  private boolean hasHungUp(LogCopy.Told told) {
    return hungUp.getOrDefault(told.leader(), told.nanos()) - told.nanos() > 0;
  }

  private void round() {
    long now = System.nanoTime();
    if (millis(now - due) > LATE_MILLIS) {
      // This process stood still itself: the messages of that time are still to come.
      awakeSince = now;
    }
    long pause = Patience.CALM;
    for (LogId log : copies.logs()) {
      try {
        LogCopy copy = copies.copy(log);
        LogCopy.Told told = copy.told();
        if (told != null && copy.end() == null) {
          long silent = silence(told, now);
          pause = Math.min(pause, Patience.lookAgain(silent));
          look(copy, told, silent, now);
        }
      } catch (RuntimeException e) {
        // An exception would end the schedule silently; the next round tries again.
        logger.atWarn().addKeyValue("log", log).setCause(e).log("looking for a leader failed");
      }
    }
    due = now + TimeUnit.MILLISECONDS.toNanos(pause);
    next = later(this::round, pause);
  }

  @CanIgnoreReturnValue
  private Future<?> later(Runnable task, long millis) {
    try {
      return thread.schedule(task, millis, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.completedFuture(null); // the node closes
    }
  }

  /** In milliseconds. Nobody waits for a leader that has hung up. */
  private long silence(LogCopy.Told told, long now) {
    return hasHungUp(told)
        ? Patience.FIRST + millis(now - hungUp.getOrDefault(told.leader(), now))
        : millis(now - told.nanos());
  }

  private void look(LogCopy copy, LogCopy.Told told, long silent, long now) {
    if (silent < Patience.FIRST) {
      return; // almost always
    }
    RaftServer.Division division = copies.division(copy.log()).orElse(null);
    if (division == null || !division.getInfo().isFollower() || members.onlyListens(copy.log())) {
      return;
    }
    List<NodeId> voters = members.votingServers(copy.log()); // a witness stands last

    int turn = Patience.turn(copy.log(), voters, told.leader(), copies.self());
    boolean known = division.getInfo().getLeaderId() != null;
    OptionalLong quiet =
        Patience.quiet(silent, known, !FollowerElection.hasNoTimer(division), turn);
    if (quiet.isPresent()
        && millis(now - awakeSince) >= quiet.getAsLong()
        && FollowerElection.stand(division, quiet.getAsLong())) {
      logger
          .atLevel(known ? Level.INFO : Level.DEBUG) // it stands again until there is a leader
          .addKeyValue("log", copy.log())
          .addKeyValue("leader", told.leader())
          .addKeyValue("silentMillis", millis(now - told.nanos()))
          .log("the leader is silent: standing for election");
    }
  }

  private static long millis(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanos);
  }
}
