package dev.marmot.node.replication.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.LeaseRelease;
import dev.marmot.proto.v1.LeaseReply;
import dev.marmot.sqlite.WriterTerm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Nodes ask, release and restart at random, over a network that delays and loses messages. */
class LeaseTest {
  private static final Duration LEASE = Duration.ofMillis(400);
  private static final Set<Integer> VOTERS = Set.of(1, 2, 3);
  private static final int SCHEDULES = 300;

  @Test
  void twoNodes_neverHoldTheLease() {
    int holders = 0;
    for (long seed = 0; seed < SCHEDULES; seed++) {
      Cluster cluster = new Cluster(seed, Set.of());
      assertThat(cluster.findsTwoHolders()).as("seed " + seed).isFalse();
      holders += cluster.holders.size();
    }
    assertThat(holders).as("nodes that had it").isGreaterThan(2 * SCHEDULES);
  }

  @ParameterizedTest
  @EnumSource(LeaseRule.class)
  void rule_leftOut_isFound(LeaseRule rule) {
    assertThat(
            LongStream.range(0, SCHEDULES)
                .anyMatch(seed -> new Cluster(seed, Set.of(rule)).findsTwoHolders()))
        .isTrue();
  }

  @Test
  void primaryOfAnEndedTerm_getsNoGrant_andLearnsItsSuccessor() {
    LeaseVoter voter = new LeaseVoter(Duration.ZERO, () -> new WriterTerm(5, 2, false, Map.of()));

    LeaseReply.Builder stale = voter.ask(new Lease(1, LEASE).ask(4, true, List.of()).request());

    assertThat(stale.getGranted()).isFalse();
    assertThat(stale.getPrimary()).isEqualTo(2);
    assertThat(voter.ask(new Lease(1, LEASE).ask(5, false, List.of()).request()).getGranted())
        .isFalse();
    assertThat(voter.ask(new Lease(2, LEASE).ask(5, true, List.of()).request()).getGranted())
        .isTrue();
  }

  @Test
  void nodeThatHasJustStarted_takesThePrimarysOffer_butGrantsNothing() {
    LeaseVoter voter =
        new LeaseVoter(LEASE, () -> new WriterTerm(5, 1, false, Map.of()), () -> 0, Set.of());

    voter.release(new Lease(2, LEASE).release(3));
    assertThat(voter.isOfferedTo(3)).as("by a standby").isFalse();
    voter.release(new Lease(1, LEASE).release(3));

    assertThat(voter.isOfferedTo(3)).isTrue();
    assertThat(voter.ask(new Lease(3, LEASE).ask(6, false, List.of()).request()).getGranted())
        .isFalse();
  }

  private static final class Cluster {
    private final Random random;
    private final Set<LeaseRule> leftOut;
    private final List<LeaseVoter> voters = new ArrayList<>();
    private final List<Lease> leases = new ArrayList<>();
    private final List<Runnable> network = new ArrayList<>();
    private final Set<Lease> holders = new HashSet<>();
    private long now;

    Cluster(long seed, Set<LeaseRule> leftOut) {
      this.random = new Random(new SplittableRandom(seed).nextLong());
      this.leftOut = leftOut;
      for (int node = 1; node <= VOTERS.size(); node++) {
        voters.add(voter());
        leases.add(lease(node));
      }
    }

    private LeaseVoter voter() {
      return new LeaseVoter(LEASE, () -> WriterTerm.NONE, () -> now, leftOut);
    }

    private Lease lease(int node) {
      return new Lease(node, random.nextLong(), LEASE, () -> now, leftOut);
    }

    boolean findsTwoHolders() {
      for (int step = 0; step < 1_500; step++) {
        now += random.nextInt(30) == 0 ? random.nextInt(400) : random.nextInt(5);
        act(random.nextInt(VOTERS.size()), random.nextInt(100));
        List<Lease> holding = leases.stream().filter(lease -> lease.left() > 0).toList();
        holders.addAll(holding);
        if (holding.size() > 1) {
          return true;
        }
      }
      return false;
    }

    private void act(int index, int what) {
      Lease lease = leases.get(index);
      if (what < 9) {
        Lease.Asked asked = lease.ask(1, false, List.of());
        toAll(
            to -> {
              if (voters.get(to).ask(asked.request()).getGranted()) {
                network.add(() -> lease.granted(asked, to + 1, VOTERS));
              }
            });
      } else if (what < 13) {
        LeaseRelease release =
            lease.release(random.nextBoolean() ? 0 : 1 + random.nextInt(VOTERS.size()));
        toAll(to -> voters.get(to).release(release));
      } else if (what == 13 && random.nextBoolean()) {
        voters.set(index, voter());
        leases.set(index, lease(index + 1));
      } else if (!network.isEmpty() && what < 70) {
        network.remove(random.nextInt(network.size())).run();
      }
    }

    private void toAll(IntConsumer message) {
      IntStream.range(0, VOTERS.size())
          .filter(to -> random.nextInt(5) > 0)
          .forEach(to -> network.add(() -> message.accept(to)));
    }
  }
}
