package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Runs {@code scripts/attack}: strangers at both ports of a cluster that goes on replicating. */
class IntrudersCampaign {
  @Test
  void everyAttack_isRefused() throws Exception {
    assertThat(Tools.run(NodeProcess.script("attack"), "")).contains("all were refused");
  }
}
