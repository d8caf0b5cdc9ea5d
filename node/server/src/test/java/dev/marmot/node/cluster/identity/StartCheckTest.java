package dev.marmot.node.cluster.identity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.cluster.identity.StartCheck.FileFacts;
import dev.marmot.proto.v1.NodeIdentity;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StartCheckTest {
  private static final NodeIdentity WANTED =
      NodeIdentity.newBuilder().setNodeId(2).setCluster("c").setFile(7).build();

  private static FileFacts file(long position, boolean bound) {
    return new FileFacts(Path.of("app.db"), 7, Optional.of("c"), Optional.of("2"), position, bound);
  }

  private static Optional<String> refusal(FileFacts file) {
    return StartCheck.refusal(WANTED, Path.of("raft"), Optional.empty(), file);
  }

  @Test
  void lostRaftDirectory_isRefused_onceTheNodeMayHaveVoted() {
    assertThat(refusal(file(12, true)).orElseThrow())
        .contains("app.db is at position 12, but directory raft is new")
        .contains("--join");
    // The logs open when the comparison is over, and nothing need be applied for a long time.
    assertThat(refusal(file(-1, true)).orElseThrow())
        .contains("app.db was compared at the first start of its cluster")
        .contains("must not vote without them");
  }

  @Test
  void newDirectory_isFine_beforeTheComparison_andWhereTheClusterBringsTheRows() {
    assertThat(refusal(file(-1, false))).isEmpty();
    assertThat(refusal(file(12, true).placed())).isEmpty();
  }
}
