package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.cluster.start.ForcedRecovery.Findings;
import dev.marmot.raft.NodeId;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RecoverCommandTest {
  private static String text(long position, long kept) {
    return RecoverCommand.text(
        new Findings(new NodeId(1), "shop", List.of(), List.of(), position, 0, kept, 0, List.of()),
        Path.of("app.db"));
  }

  @Test
  void preview_isUnsureOnlyOfEntriesAfterTheFilesPosition() {
    assertThat(text(7, 7)).contains("at position 7").doesNotContain("UNSURE");
    assertThat(text(7, 9)).contains("UNSURE: its order log extends to 9");
    assertThat(text(-1, 0)).contains("before the first entry").doesNotContain("-1");
  }
}
