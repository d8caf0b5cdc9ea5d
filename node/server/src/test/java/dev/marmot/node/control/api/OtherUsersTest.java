package dev.marmot.node.control.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.google.common.net.InetAddresses;
import com.google.protobuf.ByteString;
import dev.marmot.node.common.trust.SecretText;
import dev.marmot.node.common.trust.SharedSecret;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.ConflictsRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.DirectoryStatus;
import dev.marmot.proto.v1.PathCost;
import dev.marmot.proto.v1.SpreadKeysReply;
import dev.marmot.raft.Audience;
import dev.marmot.raft.LocalSockets;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.Trust;
import dev.marmot.raft.ratis.peer.PeerClient;
import dev.marmot.raft.ratis.peer.PeerServer;
import dev.marmot.raft.ratis.peer.PeerService;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What another user of the machine gets from ports without credentials. */
@Tag("ci")
class OtherUsersTest {
  private static final int ROOT = 0;
  private static final int OTHER = 4711;
  private static final String HOST = "127.0.0.1";
  private static final Duration SOON = Duration.ofMinutes(1);

  private final FakeControlPlane plane = new FakeControlPlane();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<AutoCloseable> opened = new ArrayList<>();
  @TempDir private Path folder;

  @BeforeEach
  void needsRoot() {
    assumeThat(System.getProperty("user.name"))
        .as("only root can open a socket as another user")
        .isEqualTo("root");
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable one : opened) {
      one.close();
    }
  }

  private <T extends AutoCloseable> T keep(T one) {
    opened.add(one);
    return one;
  }

  private int pane(AuthKey key) throws IOException {
    return keep(PaneServer.open("n1", new PaneConfig(new Address(HOST, 0), key), plane)).port();
  }

  private int asOther(int port) throws IOException {
    return keep(new UserRelay(ROOT, OTHER, port)).port();
  }

  private PaneClient client(int port, AuthKey key) {
    return keep(PaneClient.open(new Address(HOST, port), key));
  }

  private HttpResponse<String> ask(int port, String verb, String path, String... headers)
      throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://" + HOST + ":" + port + path))
            .method(verb, BodyPublishers.noBody());
    return http.send(
        (headers.length == 0 ? request : request.headers(headers)).build(),
        BodyHandlers.ofString());
  }

  @Test
  void overHttp_onlyCallsWithoutRowsAreAnswered() throws Exception {
    int port = asOther(pane(AuthKey.NONE));
    List<String> answered = new ArrayList<>();
    for (var method : ControlGrpc.getServiceDescriptor().getMethods()) {
      DeclaredCall call = DeclaredCall.of(method);
      if (ask(port, call.verb().name(), call.path()).statusCode() != 403) {
        answered.add(call.name());
      }
    }
    assertThat(answered)
        .containsExactlyInAnyOrder("Status", "Barrier", "Position", "Wait", "Primary", "Shards");
    for (String path : List.of("snapshot", "changes", "stream", "jobs")) {
      assertThat(ask(port, "GET", "/api/v1/" + path).body())
          .contains("FORBIDDEN", "the caller is user 4711", "as the node's user", "AUTH_KEY");
    }
    for (String path : List.of("/metrics", "/healthz", "/readyz")) {
      assertThat(ask(port, "GET", path).statusCode()).as(path).isEqualTo(200);
    }
  }

  @Test
  void overGrpc_rowsAndFileNamesGoToTheNodesUserAlone() throws IOException {
    plane.conflict(1, "private");
    plane.status =
        plane.status.toBuilder()
            .setDirectory(
                DirectoryStatus.newBuilder().addCostliest(PathCost.newBuilder().setPath("session")))
            .build();
    int port = pane(AuthKey.NONE);
    PaneClient own = client(port, AuthKey.NONE);
    PaneClient other = client(asOther(port), AuthKey.NONE);
    ConflictsRequest all = ConflictsRequest.getDefaultInstance();

    assertThat(own.ask(stub -> stub.conflicts(all)).getConflictsCount()).isOne();
    assertThat(own.status().toString()).contains("session");
    assertThat(other.status().toString()).contains("REPLICATING").doesNotContain("session");
    assertThatThrownBy(() -> other.ask(stub -> stub.conflicts(all))).hasMessageContaining("4711");
    assertThatThrownBy(() -> other.watch(ChangesRequest.getDefaultInstance(), events -> false))
        .hasMessageContaining("4711");
  }

  @Test
  void withTheKey_anotherUserIsAnAdmin() throws Exception {
    int port = asOther(pane(AuthKey.of("s3cret")));
    assertThat(ask(port, "GET", "/api/v1/conflicts", "Authorization", "s3cret").statusCode())
        .isEqualTo(200);
  }

  @Test
  void proxyOfTheNodesUser_lendsNoRights() throws Exception {
    int port = pane(AuthKey.NONE);
    assertThat(ask(port, "GET", "/api/v1/conflicts").statusCode()).isEqualTo(200);
    for (String header : List.of("Forwarded", "X-Forwarded-For")) {
      assertThat(ask(port, "GET", "/api/v1/conflicts", header, HOST).body()).contains("a proxy");
    }
  }

  @Test
  void ownerOfTheDatabase_mayMigrate() throws Exception {
    Path database = Files.createFile(folder.resolve("app.db"));
    plane.status = plane.status.toBuilder().setDatabase(database.toString()).build();
    plane.handlers.atOnce(
        ControlGrpc.getSpreadKeysMethod(), request -> SpreadKeysReply.getDefaultInstance());
    String path = DeclaredCall.of(ControlGrpc.getSpreadKeysMethod()).path();
    int port = asOther(pane(AuthKey.NONE));
    assertThat(ask(port, "POST", path).statusCode()).isEqualTo(403);

    Files.setAttribute(database, "unix:uid", OTHER);
    assertThat(ask(port, "POST", path).statusCode()).isEqualTo(200);
    assertThat(ask(port, "GET", "/api/v1/snapshot").statusCode()).isEqualTo(403);
  }

  @Test
  void closedSocket_isNotTakenForRoots() throws IOException {
    ServerSocketChannel server = keep(ServerSocketChannel.open());
    server.bind(new InetSocketAddress(InetAddresses.forString(HOST), 0));
    InetSocketAddress own = (InetSocketAddress) server.getLocalAddress();
    SocketChannel caller = UserRelay.connect(OTHER, own);
    InetSocketAddress other = (InetSocketAddress) keep(server.accept()).getRemoteAddress();
    assertThat(LocalSockets.peer(own, other)).hasValue(OTHER);

    caller.shutdownOutput();
    assertThat(LocalSockets.peer(own, other)).hasValue(OTHER);
    caller.close();
    assertThat(LocalSockets.peer(own, other)).isEmpty();
  }

  @Test
  void keyOfAStateDirectory_goesOnlyToItsOwnersPort() throws IOException {
    AuthKey key = AuthKey.of("s3cret");
    UserRelay listener = keep(new UserRelay(OTHER, ROOT, pane(key)));
    PaneClient client = client(listener.port(), key);
    client.expectNodeOf(folder);
    assertThatThrownBy(client::status).hasMessageContaining("user 4711 listens there");
    assertThat(listener.received).hasValue(0);

    Files.setAttribute(folder, "unix:uid", OTHER);
    assertThat(client.status().getReady()).isTrue();
  }

  /** Has a node echo a text, through a relay with these users. */
  private String callPeer(Trust trust, int listener, int caller) throws IOException {
    PeerHandler echo = CompletableFuture::completedFuture;
    PeerService service =
        new PeerService(
            new PeerIdentity("shop", new NodeId(1), trust),
            Map.of("echo", echo.to(Audience.ANYBODY)));
    int port = keep(PeerServer.open(HOST, 0, service)).port();
    UserRelay relay = keep(new UserRelay(listener, caller, port));
    return keep(new PeerClient(new NodeId(2), trust, HOST, relay.port()))
        .call("echo", ByteString.copyFromUtf8("row"), SOON)
        .handle((reply, failure) -> failure == null ? reply.toStringUtf8() : failure.toString())
        .toCompletableFuture()
        .join();
  }

  @Test
  void nodesWithoutProof_talkOnlyToTheirOwnUser() throws IOException {
    assertThat(callPeer(Trust.NONE, ROOT, ROOT)).isEqualTo("row");
    assertThat(callPeer(Trust.NONE, ROOT, OTHER))
        .contains("the caller runs as another user (4711)", "cluster secret");
    assertThat(callPeer(Trust.NONE, OTHER, ROOT)).contains("it runs as another user (4711)");
  }

  @Test
  void withASecretOrInsecure_nodesMayRunAsDifferentUsers() throws IOException {
    Trust secret =
        Trust.of(Optional.empty(), Optional.of(new SharedSecret(SecretText.fixed("s".repeat(32)))));
    assertThat(callPeer(secret, OTHER, OTHER)).isEqualTo("row");
    assertThat(callPeer(Trust.NONE.insecure(true), OTHER, OTHER)).isEqualTo("row");
  }
}
