package dev.marmot.node.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.simulation.oracle.Finding;
import dev.marmot.node.simulation.oracle.KnownFault;
import dev.marmot.node.simulation.oracle.Workload;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The simulator replays, exercises what it claims to, and notices faults. */
final class SimulatorTest {
  /** Seeds that are tried where the recorded one no longer shows a fault. */
  private static final int SEARCHED = 150;

  @Test
  void everythingAtOnce_passesAndReplaysExactly() {
    Set<Workload> workloads = EnumSet.complementOf(EnumSet.of(Workload.LARGE_TRANSACTIONS));
    Mix mix = new Mix(1, workloads, EnumSet.allOf(Fault.class), Set.of());
    List<String> first = new ArrayList<>();
    List<String> second = new ArrayList<>();

    assertThat(Verdict.of(mix, first::add).failure()).isEmpty();
    assertThat(Verdict.of(mix, second::add).failure()).isEmpty();
    assertThat(second).hasSizeGreaterThan(500).isEqualTo(first);
  }

  /** Its records have room for two deferred keys. */
  @Test
  @Tag("slow")
  void deleteUnderManyDeferredKeys_hasSeenItsRow() {
    assertThat(run(Mix.of(1103)).failure()).isEmpty();
  }

  @Test
  @Tag("slow")
  void randomMixes_passAndCoverEveryWorkloadAndFault() {
    Set<String> missing =
        new TreeSet<>(
            List.of(
                "elections",
                "rollbacks",
                "snapshots installed",
                "concurrent pairs",
                "rows sent as patches",
                "parts of large transactions",
                "Raft: TRUNCATED_ENTRIES",
                "Raft: COMMITTED_TWICE",
                "Raft: SKIPS"));
    Stream.of(Workload.values()).forEach(it -> missing.add("workload: " + it));
    Stream.of(Fault.values()).forEach(it -> missing.add("fault: " + it));

    for (long seed = 1; seed <= SEARCHED && !missing.isEmpty(); seed++) {
      Verdict verdict = run(Mix.of(seed));
      assertThat(verdict.failure()).as("seed %d", seed).isEmpty();
      missing.removeAll(verdict.log().counts().keySet());
    }

    assertThat(missing).as("events that never happened").isEmpty();
  }

  /** When this fails, the fault is fixed: delete it here and in {@link KnownFault}. */
  @ParameterizedTest
  @Tag("slow")
  @CsvSource({
    "REBUILT_TABLE_LEAVES_ITS_BLOCK, CHANGED_KEY, 13, SCHEMA PARTITION",
  })
  void expectedFailure_stillHappens(KnownFault fault, Finding.Kind kind, long seed, String parts) {
    assertThat(search(seed, parts, mix -> run(mix).log().counts().containsKey(fault.event(kind))))
        .isPresent();
  }

  /** One or two rules of each part; the narrower simulations leave out every rule. */
  @ParameterizedTest
  @Tag("slow")
  @CsvSource({
    "DELTAS, 1, COUNTERS",
    "UNALTERED_TABLES_MERGE, 6, COUNTERS VACUUM",
    "DIFF_AFTER_FLIGHT, 1, COUNTERS",
    "GROUPS, 2, CHECKS",
    "CONFLICT_BY_VALUE, 1, PATCHES",
    "ORPHANS_ARE_RESOLVED, 1, FOREIGN_KEYS",
    "MOVES_ARE_UNDONE, 20, FOREIGN_KEYS",
    "FIRST_CLAIM_WINS, 1, UNIQUE",
    "SUMS_ARE_CHECKED, 7, CHECKS",
    "SCAN_UNDER_LOCK, 2, COUNTERS SCHEMA LOCK_RACE",
    "MIRROR_IS_REPLAYED, 2, PATCHES POWER_LOSS",
    "MIRROR_BEFORE_SKIP, 31, COUNTERS COMPACTION PARTITION SLOW_DISKS",
    "INSTALL_TRIMS_CHANGE_LOG, 10, KEYLESS COMPACTION PARTITION",
    "INSTALL_WITH_BOOKKEEPING, 10, KEYLESS COMPACTION PARTITION",
    "INSERTED_ROWS_MOVE, 1, KEYLESS",
    "EACH_ONCE, 2, COUNTERS LOSSY_NETWORK",
    "SYNC_BEFORE_SENDING, 2, PATCHES POWER_LOSS",
    "NEW_ROWS_ARE_SENT, 1, SCHEMA",
    "SCHEMA_JOINS_ITS_PARTS, 1, SCHEMA LARGE_TRANSACTIONS",
    "ONE_HOLDER, 1, COUNTERS MODE_SWITCHES FAILOVER",
    "TERM_ENDS_EPOCHS, 2, COUNTERS MODE_SWITCHES FAILOVER PARTITION",
    "ROLLBACK_FAILS_RECEIPTS, 2, COUNTERS MODE_SWITCHES FAILOVER",
  })
  void rule_leftOut_isFound(String rule, long seed, String parts) {
    assertThat(
            search(
                seed,
                parts,
                mix ->
                    run(mix.without(rule)).failure().isPresent() && run(mix).failure().isEmpty()))
        .isPresent();
  }

  /**
   * @param parts names of workloads and faults
   */
  private static OptionalLong search(long recorded, String parts, Predicate<Mix> shows) {
    Set<String> names = Set.of(parts.split(" ", -1));
    OptionalLong found =
        LongStream.concat(LongStream.of(recorded), LongStream.rangeClosed(1, SEARCHED))
            .distinct()
            .filter(
                seed ->
                    shows.test(
                        new Mix(
                            seed,
                            Mix.named(Workload.class, names),
                            Mix.named(Fault.class, names),
                            Set.of())))
            .findFirst();
    if (found.orElse(recorded) != recorded) {
      System.out.printf("%s: record seed %d in place of %d%n", parts, found.getAsLong(), recorded);
    }
    return found;
  }

  private static Verdict run(Mix mix) {
    return Verdict.of(mix, line -> {});
  }
}
