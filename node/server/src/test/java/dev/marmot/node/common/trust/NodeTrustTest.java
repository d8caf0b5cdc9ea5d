package dev.marmot.node.common.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.marmot.raft.Failures;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.Trust;
import dev.marmot.raft.ratis.peer.PeerClient;
import dev.marmot.raft.ratis.peer.PeerLink;
import dev.marmot.raft.ratis.peer.PeerServer;
import dev.marmot.raft.ratis.peer.PeerService;
import dev.marmot.sqlite.file.db.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ServerSocketFactory;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two ends of a real connection, with certificates and secrets in real files. */
class NodeTrustTest {
  private static final NodeId ONE = new NodeId(1);
  private static final NodeId TWO = new NodeId(2);
  private static final Duration YEAR = Duration.ofDays(365);
  private static final String ANSWERED = "answered";

  private final ScheduledExecutorService timer = JobThread.open("test");
  private final Path directory;
  private final CertificateFolder ours;

  NodeTrustTest(@TempDir Path directory) throws Exception {
    this.directory = directory;
    this.ours = folder(directory.resolve("ours"));
  }

  @AfterEach
  void stop() {
    timer.shutdownNow();
  }

  private static CertificateFolder folder(Path place) throws Exception {
    CertificateFolder folder = new CertificateFolder(place);
    folder.init(YEAR);
    folder.node(ONE, List.of("alpha", "192.0.2.7"), YEAR);
    folder.node(TWO, List.of(), YEAR);
    return folder;
  }

  private static NodeTls files(CertificateFolder folder, NodeId node) {
    String name = NodeName.DEFAULT.of(node);
    return new NodeTls(
        node, NodeName.DEFAULT, folder.certificate(name), folder.key(name), folder.authority());
  }

  private static Trust tls(CertificateFolder folder, NodeId node) {
    return Trust.of(Optional.of(files(folder, node)), Optional.empty());
  }

  private static Trust secret(String... words) {
    String text = Stream.of(words).map(word -> word.repeat(10)).collect(Collectors.joining("\r\n"));
    return Trust.of(Optional.empty(), Optional.of(new SharedSecret(SecretText.fixed(text))));
  }

  /** Node 2 calls node 1. */
  private final class Pair implements AutoCloseable {
    private final PeerServer server;
    private final PeerLink link;

    Pair(Trust caller, Trust callee) throws IOException {
      this(caller, callee, port -> port);
    }

    /**
     * @param route turns the callee's port into the one that the caller uses
     */
    Pair(Trust caller, Trust callee, IntUnaryOperator route) throws IOException {
      server =
          PeerServer.open(
              "127.0.0.1",
              0,
              new PeerService(
                  new PeerIdentity("test", ONE, callee),
                  Map.of("echo", CompletableFuture::completedFuture)));
      link =
          new PeerLink(
              new PeerIdentity("test", TWO, caller),
              new Member(ONE, "127.0.0.1", route.applyAsInt(server.port())),
              timer);
    }

    String call() {
      return link.call("echo", ByteString.copyFromUtf8(ANSWERED), Duration.ofSeconds(20))
          .handle(
              (body, failure) -> failure == null ? body.toStringUtf8() : Failures.reason(failure))
          .join();
    }

    @Override
    public void close() {
      link.close();
      server.close();
    }
  }

  private String call(Trust caller, Trust callee) throws IOException {
    try (Pair pair = new Pair(caller, callee)) {
      return pair.call();
    }
  }

  @Test
  @Tag("ci")
  void certificates_nameBothEnds_andWhoCannotTalkIsToldWhy() throws Exception {
    assertThat(call(tls(ours, TWO), tls(ours, ONE))).isEqualTo(ANSWERED);
    assertThat(call(tls(ours, ONE), tls(ours, ONE)))
        .contains("refuses this node", "names node-1", "not node-2");
    assertThat(call(tls(ours, TWO), tls(ours, TWO))).contains("names node-2", "not node-1");
    assertThat(call(Trust.NONE, tls(ours, ONE)))
        .contains("the caller speaks plain text", "tls-cert");
    assertThat(call(tls(ours, TWO), Trust.NONE)).contains("it does not speak TLS", "tls-cert");
    assertThat(call(tls(folder(directory.resolve("theirs")), TWO), tls(ours, ONE)))
        .contains("TLS failed", "tls-ca");
    assertThat(call(tls(ours, TWO), tls(ours, ONE).except(TWO::equals)))
        .contains("node 2 was removed");
  }

  @Test
  void secret_isProvedByBothEnds_andChangesOnOneNodeAfterTheOther() throws IOException {
    assertThat(call(secret("old"), secret("old"))).isEqualTo(ANSWERED);
    assertThat(call(secret("new", "old"), secret("old", "new"))).isEqualTo(ANSWERED);
    assertThat(call(secret("old"), secret("new"))).contains("another cluster secret");
    assertThat(call(Trust.NONE, secret("old"))).contains("the caller has no cluster secret");
    assertThat(call(secret("old"), Trust.NONE)).contains("it has no cluster secret");
    assertThat(call(secret("old"), tls(ours, ONE))).isNotEqualTo(ANSWERED);
    assertThat(call(tls(ours, TWO), secret("old"))).contains("TLS failed");
  }

  @Test
  void secret_encryptsCalls() throws IOException {
    try (Relay relay = new Relay(ServerSocketFactory.getDefault(), SocketFactory.getDefault());
        Pair pair = new Pair(secret("old"), secret("old"), relay::to)) {
      assertThat(pair.call()).isEqualTo(ANSWERED);
      assertThat(relay.seen()).isNotEmpty().doesNotContain(ANSWERED, "echo");
    }
  }

  @Test
  void secret_exposesARelayThatDecrypts() throws IOException {
    SSLContext intruder = secret("any").secret().orElseThrow().context();
    try (Relay relay = new Relay(intruder.getServerSocketFactory(), intruder.getSocketFactory());
        Pair pair = new Pair(secret("old"), secret("old"), relay::to)) {
      assertThat(pair.call()).contains("refuses this node");
      assertThat(relay.seen()).contains("cluster secret").doesNotContain(ANSWERED);
    }
  }

  /** {@code marmot recover} has no certificate, and must not take a running node for a dead one. */
  @Test
  void nodeThatRefuses_isKnownToBeThere() throws IOException {
    try (Pair pair = new Pair(Trust.NONE, tls(ours, ONE));
        PeerClient client = new PeerClient(TWO, Trust.NONE, "127.0.0.1", pair.server.port())) {
      assertThat(client.call("echo", ByteString.EMPTY, YEAR)).failsWithin(Duration.ofSeconds(20));
      assertThat(client.distrusted()).isTrue();
    }
  }

  @Test
  @Tag("ci")
  void anotherAuthority_endsTheConnectionsOfTheOldOne() throws Exception {
    CertificateFolder next = folder(directory.resolve("next"));
    Path authority = Files.copy(ours.authority(), directory.resolve("ca.crt"));
    NodeTls one =
        new NodeTls(
            ONE, NodeName.DEFAULT, ours.certificate("node-1"), ours.key("node-1"), authority);
    try (Pair pair = new Pair(tls(ours, TWO), Trust.of(Optional.of(one), Optional.empty()))) {
      Files.copy(
          next.certificate("node-1"),
          ours.certificate("node-1"),
          StandardCopyOption.REPLACE_EXISTING);
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> one.warning().orElse("").contains("the key does not match the certificate"));
      assertThat(pair.call()).as("while the files do not fit").isEqualTo(ANSWERED);
      Files.copy(next.key("node-1"), ours.key("node-1"), StandardCopyOption.REPLACE_EXISTING);
      Files.copy(next.authority(), authority, StandardCopyOption.REPLACE_EXISTING);
      await().atMost(Duration.ofMinutes(1)).until(() -> pair.call().contains("TLS failed"));
      assertThat(one.warning()).isEmpty();
    }
  }

  @Test
  void renewing_keepsKeyAndNames_andExpiryIsToldAhead() throws Exception {
    Instant end = ours.renew("node-1", Duration.ofDays(40));
    assertThat(files(ours, ONE).expires()).isEqualTo(end);
    X509Certificate renewed =
        Authorities.certificates(Watched.read(ours.certificate("node-1"))).get(0);
    assertThat(NodeName.names(renewed, NodeName.DNS)).contains("alpha");
    assertThat(NodeName.names(renewed, NodeName.IP_ADDRESS)).contains("192.0.2.7");
    assertThat(KeyedCertificate.warning("tls-cert", end, end.minus(Duration.ofDays(31)))).isEmpty();
    assertThat(KeyedCertificate.warning("tls-cert", end, end.minus(Duration.ofDays(29))))
        .isPresent();
    ours.renew("node-1", Duration.ofMinutes(-1));
    assertThatThrownBy(() -> files(ours, ONE)).hasMessageContaining("renew it");
    assertThatThrownBy(() -> ours.init(YEAR)).hasMessageContaining("ca.key already");
    assertThat(PrivateFiles.isPublic(ours.key("node-1"))).isFalse();
  }
}
