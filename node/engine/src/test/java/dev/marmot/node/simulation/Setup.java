package dev.marmot.node.simulation;

import dev.marmot.node.replication.origin.OriginOptions;
import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import java.time.Duration;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * What does not change during one simulation. Immutable.
 *
 * @param maxRows rows after which an apply transaction takes no further entry
 * @param faultPercent how many of the faults that are drawn happen
 * @param nodesDie whether nodes may die for ever
 * @param ground what else happens below the protocol
 */
record Setup(
    int nodes,
    int shards,
    int maxRows,
    OriginOptions origin,
    ProtocolRules rules,
    int faultPercent,
    boolean nodesDie,
    Set<Ground> ground,
    Set<Sabotage> sabotage) {
  /** What happens in some schedules only. */
  enum Ground {
    /** Servers are added, replaced and removed. */
    MEMBERS_CHANGE,
    /** Raft logs are synced late, so that a power loss takes more of them. */
    SLOW_DISKS,
    /** Most crashes put back an older copy of a disk, or of a part of it. */
    OLDER_DISKS
  }

  /**
   * @param more draws what was added later, so that the older seeds keep their steps
   */
  static Setup random(RandomGenerator random, RandomGenerator more) {
    int nodes = random.nextInt(7) == 0 ? 5 : 3;
    int shards = 1 + random.nextInt(4);
    int maxRows = pick(random, 1, 4, 1_000);
    int window = 1 + random.nextInt(4);
    int captureRows = pick(random, 2, 6, 50_000, 50_000);
    int inlineLimit = pick(random, 0, 0, 100, 1 << 20);
    OriginOptions origin =
        new OriginOptions(
            window,
            pick(more, 1, 16 << 20, 16 << 20),
            pick(more, 1, 1, OriginOptions.DEFAULT.gatherRows()),
            shards == window ? OriginOptions.DEFAULT.mostGatherMillis() : 0, // no draw of its own
            new CaptureLimits(captureRows, pick(more, 100, 16 << 20, 16 << 20)),
            inlineLimit,
            Duration.ofMillis(100));
    ProtocolRules rules =
        new ProtocolRules(
            pick(random, 5, 15, 40, 100_000),
            pick(random, 1, 60, 1 << 20),
            pick(more, 25, 1 << 20, 1 << 20),
            Set.of());
    return new Setup(
        nodes,
        shards,
        maxRows,
        origin,
        rules,
        pick(random, 15, 40, 100),
        random.nextInt(3) == 0,
        Set.of(),
        Set.of());
  }

  /** The same with more that happens below the protocol. */
  Setup with(Set<Ground> other) {
    return new Setup(
        nodes, shards, maxRows, origin, rules, faultPercent, nodesDie, other, sabotage);
  }

  /** The same without some rules of the protocol. */
  Setup without(Set<Rule> left) {
    ProtocolRules fewer =
        new ProtocolRules(rules.windowKeys(), rules.pieceBytes(), rules.chunkBytes(), left);
    return new Setup(
        nodes, shards, maxRows, origin, fewer, faultPercent, nodesDie, ground, sabotage);
  }

  /** The same with something broken around the protocol. */
  Setup with(Sabotage broken) {
    return new Setup(
        nodes, shards, maxRows, origin, rules, faultPercent, nodesDie, ground, Set.of(broken));
  }

  boolean membersChange() {
    return ground.contains(Ground.MEMBERS_CHANGE);
  }

  private static int pick(RandomGenerator random, int... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
