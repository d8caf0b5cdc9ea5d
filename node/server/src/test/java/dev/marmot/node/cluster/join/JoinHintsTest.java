package dev.marmot.node.cluster.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.KeyedCertificate;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.proto.v1.EnrollReply;
import dev.marmot.proto.v1.EnrollRequest;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A failed join blames the port or the clocks only if they are the cause. */
final class JoinHintsTest {
  private final Address address = LocalPorts.choose(1).raft(1);
  private final StateDirectory state;

  JoinHintsTest(@TempDir Path directory) throws Exception {
    state = new StateDirectory(directory);
    Founder.create(state, address);
  }

  @Test
  void aClosedPort_isNamed() {
    assertThat(failure()).hasMessageContaining("its port is open");
  }

  @Test
  void aHangUpDuringTls_blamesNeither() throws Exception {
    assertThat(
            failureWith(
                caller -> {
                  byte[] authority = state.authorityCertificate();
                  DataOutputStream out = new DataOutputStream(caller.getOutputStream());
                  out.writeInt(authority.length);
                  out.write(authority);
                  caller.shutdownOutput();
                }))
        .hasMessageContaining("overloaded")
        .hasMessageNotContainingAny("port", "clocks");
  }

  @Test
  void anExpiredCertificate_blamesTheClocks() throws Exception {
    var unused = state.certificates().renew("node-1", Duration.ofMinutes(-1));
    KeyedCertificate own =
        KeyedCertificate.watch(state.certificate(Founder.NODE), state.privateKey()).get();

    assertThat(
            failureWith(
                caller -> {
                  caller.getInputStream().skipNBytes(1);
                  assertThat(
                          catchThrowable(
                              () ->
                                  JoinChannel.serve(
                                      caller,
                                      state.authorityCertificate(),
                                      Authorities.context(Optional.of(own), Optional.empty()),
                                      request -> EnrollReply.getDefaultInstance())))
                      .isInstanceOf(IOException.class);
                }))
        .hasMessageContaining("check the clocks")
        .hasMessageNotContaining("port");
  }

  private Throwable failure() {
    return catchThrowable(
        () -> Applicant.ask(List.of(address), state.pin(), EnrollRequest.getDefaultInstance()));
  }

  private Throwable failureWith(ThrowingConsumer<Socket> member) throws Exception {
    try (ServerSocket port =
        new ServerSocket(address.port(), 1, InetAddress.getByName(address.host()))) {
      FutureTask<Throwable> applicant = new FutureTask<>(this::failure);
      new Thread(applicant).start();
      try (Socket caller = port.accept()) {
        member.accept(caller);
        return applicant.get();
      }
    }
  }
}
