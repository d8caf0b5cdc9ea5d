package dev.marmot.node.cluster.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.Mutations;
import dev.marmot.proto.v1.SnapshotBlock;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class BlocksTest {
  @Test
  void damagedBlock_isRefused_orIsTheBlock() throws Exception {
    byte[] block = "pages of a file ".repeat(100).getBytes(StandardCharsets.UTF_8);
    Mutations.of(
        Blocks.pack(3, block).toByteArray(),
        IOException.class,
        input ->
            assertThat(Blocks.unpack(SnapshotBlock.parseFrom(input), 3, Blocks.checksum(block)))
                .isEqualTo(block));
  }

  @Test
  void bomb_isRefused() {
    byte[] large = new byte[Blocks.SIZE + 1];
    assertThatThrownBy(() -> Blocks.unpack(Blocks.pack(0, large), 0, Blocks.checksum(large)))
        .isInstanceOf(IOException.class);
  }
}
