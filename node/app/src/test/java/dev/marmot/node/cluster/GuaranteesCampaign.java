package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The checker of the guarantees, in its short form; see docs/internals/testing.md. */
@Tag("alone")
class GuaranteesCampaign {
  @Test
  void killsAndPausesUnderLoad_everyReaderSeesOneOrderOfWholeTransactions() throws Exception {
    // Twelve programs share the processors, so a recovery may take longer than promised.
    List<String> command = NodeProcess.script("torture");
    command.addAll(List.of("--short", "--minutes=0.2", "--seed=3", "--recovery=30"));
    assertThat(Tools.run(command, "")).endsWith("no anomaly");
  }
}
