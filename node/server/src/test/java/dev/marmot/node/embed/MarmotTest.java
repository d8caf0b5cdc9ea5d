package dev.marmot.node.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.control.ControlException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes inside the process of an application. */
class MarmotTest {
  private static final Duration SOON = Duration.ofSeconds(60);

  @Test
  void twoShops_seeEachOthersPrices(@TempDir Path directory) throws Exception {
    String cluster = LocalPorts.choose(2).bootstrap(2);
    try (EmbeddedShop here = new EmbeddedShop(directory.resolve("a.db"), 1, cluster);
        EmbeddedShop there = new EmbeddedShop(directory.resolve("b.db"), 2, cluster)) {
      here.marmot().awaitReady(SOON);
      there.marmot().awaitReady(SOON);

      assertThat(there.price("tea", here.price("tea", 9.5))).isEqualTo(9.5);
      assertThat(here.price("tea", there.price("tea", 7.0))).isEqualTo(7.0);
      assertThat(here.marmot().status().getReady()).isTrue();
      assertThat(here.marmot().conflicts(0)).isEmpty();
      assertThatThrownBy(() -> here.marmot().await(1_000_000, Duration.ofMillis(50)))
          .isInstanceOf(ControlException.class)
          .hasMessageContaining("cannot reach position 1000000");
    }
  }
}
