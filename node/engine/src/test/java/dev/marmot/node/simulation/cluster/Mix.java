package dev.marmot.node.simulation.cluster;

import dev.marmot.node.replication.lease.LeaseRule;
import dev.marmot.node.simulation.oracle.Workload;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import java.util.EnumSet;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * What one schedule consists of.
 *
 * @param leftOut the names of rules that the nodes break, to show that the oracle notices
 */
record Mix(long seed, Set<Workload> workloads, Set<Fault> faults, Set<String> leftOut) {
  static Mix of(long seed) {
    RandomGenerator random = new SplittableRandom(~seed);
    return new Mix(seed, Workload.draw(random), Fault.draw(random), Set.of());
  }

  /** A third of the schedules have a tiny writer window, and half of those a tiny limit for it. */
  ProtocolRules rules() {
    RandomGenerator random = new SplittableRandom(seed).split();
    ProtocolRules all = ProtocolRules.ALL;
    boolean tiny = random.nextInt(3) == 0;
    int window = tiny ? random.nextInt(2, 30) : all.windowKeys();
    long limit =
        tiny && random.nextBoolean() ? window * random.nextLong(1, 40) : all.maxWindowKeys();
    return new ProtocolRules(
        window, limit, all.pieceBytes(), all.chunkBytes(), leftOut(ProtocolRules.Rule.class));
  }

  Mix without(String rule) {
    Mix mutated = new Mix(seed, workloads, faults, Set.of(rule));
    if (mutated.leftOut(ProtocolRules.Rule.class).isEmpty()
        && mutated.leftOut(MergeRule.class).isEmpty()
        && mutated.leftOut(LeaseRule.class).isEmpty()
        && mutated.leftOut(SchemaRule.class).isEmpty()) {
      throw new IllegalArgumentException(
          "cannot leave out "
              + rule
              + ": name a constant of ProtocolRules.Rule, MergeRule, LeaseRule or SchemaRule");
    }
    return mutated;
  }

  <T extends Enum<T>> Set<T> leftOut(Class<T> rules) {
    return named(rules, leftOut);
  }

  static <T extends Enum<T>> Set<T> named(Class<T> type, Set<String> names) {
    Set<T> constants = EnumSet.allOf(type);
    constants.removeIf(it -> !names.contains(it.name()));
    return constants;
  }
}
