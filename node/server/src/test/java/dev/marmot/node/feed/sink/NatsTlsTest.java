package dev.marmot.node.feed.sink;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.CertificateFolder;
import dev.marmot.node.common.trust.KeyedCertificate;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.raft.NodeId;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The sink sends its token only to a server whose certificate names the host of the URL. */
@Tag("ci")
final class NatsTlsTest {
  private static final Duration VALID = Duration.ofDays(1);

  private static final ChangeEvent EVENT =
      new ChangeEvent(ChangeEvent.Kind.ROW, "1:1", 1, "h", "t", 0, ByteString.EMPTY);

  @TempDir Path directory;

  @Test
  void serverWithTheName_getsTheToken() throws Exception {
    FutureTask<String> received = connectTo("localhost", "Authorization Violation");
    assertThat(received.get(1, TimeUnit.MINUTES)).startsWith("CONNECT ").contains("the-token");
  }

  @Test
  @EnabledOnOs(OS.LINUX) // other systems have only one loopback address
  void serverWithAnotherName_getsNothing() throws Exception {
    FutureTask<String> received = connectTo("127.0.0.2", "No subject alternative names matching");
    assertThatThrownBy(() -> received.get(1, TimeUnit.MINUTES))
        .hasCauseInstanceOf(IOException.class);
  }

  /**
   * Returns the first line that the server reads. It then refuses the token, so the sink always
   * fails.
   */
  private FutureTask<String> connectTo(String host, String complaint) throws Exception {
    CertificateFolder folder = new CertificateFolder(directory);
    folder.init(VALID);
    String certificate = folder.node(new NodeId(1), List.of(), VALID);
    KeyedCertificate own =
        KeyedCertificate.watch(folder.certificate(certificate), folder.key(certificate)).get();
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getAllByName(host)[0])) {
      FutureTask<String> received = new FutureTask<>(() -> firstLine(server, own));
      new Thread(received).start();
      SinkSpec spec =
          SinkSpec.parse(
              "a tls://%s:%d ca=%s".formatted(host, server.getLocalPort(), folder.authority()));
      ChangeSink sink = spec.create(new SinkContext("shop", "", Optional.of("the-token")));
      assertThatThrownBy(() -> sink.write(List.of(EVENT)))
          .isInstanceOf(IOException.class)
          .hasMessageContaining(complaint);
      return received;
    }
  }

  private static String firstLine(ServerSocket server, KeyedCertificate own) throws IOException {
    try (Socket plain = server.accept()) {
      plain
          .getOutputStream()
          .write("INFO {\"tls_required\":true,\"auth_required\":true}\r\n".getBytes(UTF_8));
      Socket tls =
          Authorities.context(Optional.of(own), Optional.empty())
              .getSocketFactory()
              .createSocket(plain, null, true);
      String line =
          String.valueOf(
              new BufferedReader(new InputStreamReader(tls.getInputStream(), UTF_8)).readLine());
      tls.getOutputStream().write("-ERR 'Authorization Violation'\r\n".getBytes(UTF_8));
      return line;
    }
  }
}
