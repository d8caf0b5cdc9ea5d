package dev.marmot.raft.ratis.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.PeerHello;
import dev.marmot.proto.v1.PeerReply;
import dev.marmot.raft.Audience;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerCallException;
import dev.marmot.raft.PeerCallException.Arrival;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.Trust;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Calls between nodes that lead to other calls. */
class PeerServiceTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final NodeId ONE = new NodeId(1);
  private static final NodeId TWO = new NodeId(2);

  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

  @AfterEach
  void stop() {
    timer.shutdownNow();
  }

  private static PeerIdentity of(String cluster, NodeId node) {
    return new PeerIdentity(cluster, node, Trust.NONE);
  }

  private static PeerServer serve(NodeId node, Map<String, PeerHandler> methods)
      throws IOException {
    return PeerServer.open("127.0.0.1", 0, new PeerService(of("test", node), methods));
  }

  private PeerLink link(NodeId node, PeerServer server) {
    return new PeerLink(of("test", TWO), new Member(node, "127.0.0.1", server.port()), timer);
  }

  @ParameterizedTest
  @CsvSource({"0, old", "6, old", "8, new"})
  void aCalleeOfAnotherFormat_isRefused(int format, String age) throws Exception {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        PeerLink link =
            new PeerLink(
                of("test", TWO), new Member(ONE, "127.0.0.1", other.getLocalPort()), timer)) {
      CompletableFuture<ByteString> call = link.call("hello", ByteString.EMPTY, PATIENCE);
      try (Socket caller = other.accept()) {
        new Wire(caller, caller.getInputStream(), caller.getOutputStream())
            .greet(PeerReply.newBuilder().setFormat(format).build());

        assertThatThrownBy(call::join)
            .hasMessageContaining("its version is incompatible: it is too " + age)
            .hasMessageContaining("stop all nodes of the older version");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"0, old", "6, old", "8, new"})
  void aCallerOfAnotherFormat_isToldWhatToDo(int format, String age) throws Exception {
    try (PeerServer server = serve(ONE, Map.of());
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      Wire wire = new Wire(socket, socket.getInputStream(), socket.getOutputStream());
      wire.greet(PeerHello.newBuilder().setCluster("test").setCaller(2).setFormat(format).build());

      assertThat(wire.greeted(PeerReply.parser()).getError())
          .contains("it is too " + age, "stop all nodes of the older version");
    }
  }

  @Test
  void memberThatClosesItsConnection_hasHungUp_aNodeOfAnotherClusterHasNot() throws Exception {
    BlockingQueue<String> told = new LinkedBlockingQueue<>();
    PeerService service = new PeerService(of("test", ONE), Map.of());
    service.direct(
        Map.of("append", caller -> CompletableFuture::completedFuture),
        new PeerService.Visits() {
          @Override
          public void came(NodeId member) {
            told.add(member + " came");
          }

          @Override
          public void hungUp(NodeId member) {
            told.add(member + " hung up");
          }
        });
    try (PeerServer server = PeerServer.open("127.0.0.1", 0, service)) {
      Member one = new Member(ONE, "127.0.0.1", server.port());
      try (PeerLink stranger = new PeerLink(of("other", new NodeId(3)), one, timer)) {
        assertThatThrownBy(stranger.call("append", ByteString.EMPTY, PATIENCE)::join)
            .hasMessageContaining("this is cluster test");
      }
      try (PeerLink member = link(ONE, server)) {
        member.call("append", ByteString.EMPTY, PATIENCE).join();
        assertThat(told).containsExactly("n2 came");
      }
      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> assertThat(told).containsExactly("n2 came", "n2 hung up"));
    }
  }

  /** The connection to the second node is opened for one caller, and used by others after it. */
  @Test
  void call_throughAConnectionThatACallerHadOpened_survivesThatCaller() throws Exception {
    CompletableFuture<ByteString> answer = new CompletableFuture<>();
    CompletableFuture<Void> asked = new CompletableFuture<>();
    PeerServer second =
        serve(
            TWO,
            Map.of(
                "quick",
                CompletableFuture::completedFuture,
                "slow",
                request -> {
                  asked.complete(null);
                  return answer;
                }));
    PeerLink onward = link(TWO, second);
    PeerServer first =
        serve(ONE, Map.of("relay", request -> onward.call("quick", request, PATIENCE)));
    PeerLink caller = link(ONE, first);
    try (onward;
        second) {
      caller.call("relay", ByteString.EMPTY, PATIENCE).join();
      CompletableFuture<ByteString> waiting = onward.call("slow", ByteString.EMPTY, PATIENCE);
      asked.join();

      caller.close();
      first.close();
      answer.complete(ByteString.copyFromUtf8("still there"));

      assertThat(waiting.join().toStringUtf8()).isEqualTo("still there");
    }
  }

  /** One node of two dies while it is asked, and is there again at the same port. */
  @Test
  void call_whenTheConnectionBreaks_saysThatItMayHaveArrived_andTheNextOneConnectsAgain()
      throws Exception {
    CompletableFuture<Void> asked = new CompletableFuture<>();
    PeerHandler silent =
        request -> {
          asked.complete(null);
          return new CompletableFuture<>();
        };
    PeerServer server = serve(ONE, Map.of("slow", silent));
    try (PeerLink link = link(ONE, server)) {
      CompletableFuture<ByteString> call = link.call("slow", ByteString.EMPTY, PATIENCE);
      asked.join();
      server.close();
      assertThat(arrival(call)).isEqualTo(Arrival.UNKNOWN);
      assertThat(arrival(link.call("slow", ByteString.EMPTY, PATIENCE)))
          .isEqualTo(Arrival.NOT_ARRIVED);

      PeerService again =
          new PeerService(of("test", ONE), Map.of("quick", CompletableFuture::completedFuture));
      try (PeerServer restarted = PeerServer.open("127.0.0.1", server.port(), again)) {
        assertThat(restarted.port()).isEqualTo(server.port());
        assertThat(link.call("quick", ByteString.copyFromUtf8("x"), PATIENCE).join().toStringUtf8())
            .isEqualTo("x");
      }
    }
  }

  /** Of another cluster, or meant for another node: such a caller gets what anybody gets. */
  @Test
  void call_forMembers_isRefusedToStrangers() throws Exception {
    PeerHandler echo = CompletableFuture::completedFuture;
    PeerService service =
        new PeerService(of("test", ONE), Map.of("open", echo.to(Audience.ANYBODY), "closed", echo));
    try (PeerServer server = PeerServer.open("127.0.0.1", 0, service);
        PeerLink member = link(ONE, server);
        PeerLink astray = link(TWO, server);
        PeerLink stranger =
            new PeerLink(of("other", TWO), new Member(ONE, "127.0.0.1", server.port()), timer)) {
      assertThat(member.call("closed", ByteString.EMPTY, PATIENCE).join()).isEmpty();
      assertThat(stranger.call("open", ByteString.EMPTY, PATIENCE).join()).isEmpty();
      assertThatThrownBy(() -> stranger.call("closed", ByteString.EMPTY, PATIENCE).join())
          .hasMessageContaining("this is cluster test, the caller belongs to other");
      assertThatThrownBy(() -> astray.call("closed", ByteString.EMPTY, PATIENCE).join())
          .hasMessageContaining("this is node n1, the caller meant n2; check the addresses");
    }
  }

  private static Arrival arrival(CompletableFuture<ByteString> call) {
    Throwable thrown = catchThrowableOfType(CompletionException.class, call::join).getCause();
    assertThat(thrown).isInstanceOf(PeerCallException.class);
    return thrown instanceof PeerCallException failed ? failed.arrival() : Arrival.REFUSED;
  }
}
