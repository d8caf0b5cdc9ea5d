package dev.marmot.node.simulation.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.simulation.oracle.Workload;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
final class QueryPlansTest {
  @Test
  void trustedStatistics_makeNoStatementReadAWholeTable() {
    Set<Workload> workloads = EnumSet.complementOf(EnumSet.of(Workload.LARGE_TRANSACTIONS));
    Mix mix = new Mix(1, workloads, EnumSet.allOf(Fault.class), Set.of());
    try (QueryPlans plans = new QueryPlans()) {
      assertThat(Verdict.of(mix, line -> {}).failure()).isEmpty();

      assertThat(plans.statements()).isGreaterThan(300);
      assertThat(plans.misled()).isEmpty();
    }
  }
}
