package dev.marmot.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.raft.FreePorts;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class FreePortsTest {
  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }

  @Test
  void ports_comeOnce_fromBelowTheEphemeralRange() {
    assertThat(FreePorts.next(250)).doesNotHaveDuplicates().allMatch(port -> port < 32_768);
  }

  @Test
  void theirHundred_isReserved() {
    int first = FreePorts.next() / 100 * 100;

    assertThatThrownBy(() -> listen(first).close()).isInstanceOf(BindException.class);
  }

  @Test
  void portInUse_isLeftOut() throws IOException {
    int port = FreePorts.next();
    try (ServerSocket taken = listen((port % 100 == 99 ? FreePorts.next() : port) + 1)) {
      assertThat(FreePorts.next()).isNotEqualTo(taken.getLocalPort());
    }
  }
}
