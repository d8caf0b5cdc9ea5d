package dev.marmot.node.control.api;

import com.google.protobuf.Message;
import dev.marmot.node.common.text.Escapes;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.BarrierReply;
import dev.marmot.proto.v1.BarrierRequest;
import dev.marmot.proto.v1.ChangesReply;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.ControlGrpc.ControlBlockingStub;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.proto.v1.StatusRequest;
import dev.marmot.proto.v1.SubscriptionsGrpc;
import dev.marmot.raft.LocalSockets;
import dev.marmot.raft.NetworkFaults;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.grpc.client.GrpcClientOptions;
import io.vertx.grpcio.client.GrpcIoClient;
import io.vertx.grpcio.client.GrpcIoClientChannel;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/** Asks a node over its control pane, with gRPC. Thread-safe; calls block. */
public final class PaneClient implements AutoCloseable {
  /** For calls that read whole files; the node itself says what takes too long. */
  public static final Duration READS_FILES = Duration.ofHours(2);

  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration CHANGE_TIMEOUT = Duration.ofMinutes(5);
  private static final int CONNECT_MILLIS = 3_000;
  // An event of the feed has a row twice, in JSON.
  private static final long MESSAGE_BYTES = 512 << 20;

  private final Vertx vertx;
  private final ControlBlockingStub stub;
  private final Address pane;
  private final InetSocketAddress resolved;
  private final Optional<ClientTls> tls;
  private volatile boolean escapes;
  private volatile Optional<Path> stateDirectory = Optional.empty();

  private PaneClient(
      Vertx vertx,
      ControlBlockingStub stub,
      Address pane,
      InetSocketAddress resolved,
      Optional<ClientTls> tls) {
    this.tls = tls;
    this.vertx = vertx;
    this.resolved = resolved;
    this.stub = stub;
    this.pane = pane;
  }

  /**
   * Prepares to ask; connects at the first call.
   *
   * @throws ControlException when the host name is unknown
   */
  public static PaneClient open(Address pane, AuthKey key) {
    return open(pane, key, Optional.empty());
  }

  /**
   * The same, perhaps in TLS.
   *
   * @param key what the header Authorization says
   */
  public static PaneClient open(Address pane, AuthKey key, Optional<ClientTls> tls) {
    InetAddress host;
    try {
      host = InetAddress.getByName(pane.host());
    } catch (UnknownHostException e) {
      throw new ControlException(
          Kind.UNAVAILABLE,
          "cannot reach a node at " + pane + ": " + NetworkFaults.unknownHost(pane.host()),
          e);
    }
    Vertx vertx = PaneVertx.open();
    HttpClientOptions options = new HttpClientOptions().setConnectTimeout(CONNECT_MILLIS);
    tls.ifPresent(given -> given.addTo(options));
    // A certificate is checked against the name that was given.
    String name = tls.isPresent() && pane.host().indexOf(':') < 0 ? pane.host() : numeric(host);
    GrpcIoClient client =
        GrpcIoClient.client(
            vertx, new GrpcClientOptions().setMaxMessageSize(MESSAGE_BYTES), options);
    ControlBlockingStub stub =
        ControlGrpc.newBlockingStub(
            new GrpcIoClientChannel(client, SocketAddress.inetSocketAddress(pane.port(), name)));
    InetSocketAddress resolved = new InetSocketAddress(host, pane.port());
    return new PaneClient(
        vertx,
        (key.isSet() ? withKey(stub, key) : stub).withInterceptors(new LostPanes(vertx, resolved)),
        pane,
        resolved,
        tls);
  }

  /** Of an IPv6 address with brackets, since it becomes part of the name of the host asked for. */
  private static String numeric(InetAddress host) {
    String address = host.getHostAddress();
    return host instanceof Inet6Address ? "[" + address + "]" : address;
  }

  private static ControlBlockingStub withKey(ControlBlockingStub stub, AuthKey key) {
    Metadata metadata = new Metadata();
    metadata.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), key.reveal());
    return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(metadata));
  }

  /** The node's picture of itself. */
  public StatusReply status() {
    return ask(CALL_TIMEOUT, stub -> stub.status(StatusRequest.getDefaultInstance()));
  }

  /**
   * Returns when everything that was committed anywhere before is visible in the node's file, and
   * its own commits are on the others. Safe to repeat.
   */
  public BarrierReply barrier(Duration timeout) {
    return barrier(timeout, false);
  }

  /** The same; if {@code partial}, rows and tables that do not replicate are no failure. */
  public BarrierReply barrier(Duration timeout, boolean partial) {
    BarrierRequest request =
        BarrierRequest.newBuilder()
            .setTimeoutMillis(timeout.toMillis())
            .setPartial(partial)
            .build();
    return ask(timeout.plus(CALL_TIMEOUT), stub -> stub.barrier(request));
  }

  /** Reads the change feed, each event as JSON, as long as the reader says so. */
  public void watch(ChangesRequest request, Predicate<List<String>> reader) {
    var unused =
        ask(
            limited -> { // the channel has no time limit
              Iterator<ChangesReply> replies =
                  SubscriptionsGrpc.newBlockingStub(limited.getChannel()).changes(request);
              boolean more = true;
              while (more && replies.hasNext()) {
                more = reader.test(replies.next().getEventsList());
              }
              return more;
            });
  }

  /** A call that changes nothing, and is answered at once. */
  public <T> T ask(Function<ControlBlockingStub, T> method) {
    return ask(CALL_TIMEOUT, method);
  }

  /** A call that changes nothing. */
  public <T> T ask(Duration timeout, Function<ControlBlockingStub, T> method) {
    return call(false, timeout, method);
  }

  /** A call that goes through all raft logs or members, one after the other. */
  public <T> T change(Function<ControlBlockingStub, T> method) {
    return change(CHANGE_TIMEOUT, method);
  }

  /** A call that changes something: without an answer nobody knows whether it was done. */
  public <T> T change(Duration timeout, Function<ControlBlockingStub, T> method) {
    return call(true, timeout, method);
  }

  private <T> T call(boolean changes, Duration timeout, Function<ControlBlockingStub, T> method) {
    PaneFaults faults = new PaneFaults(pane, changes, timeout);
    if (!PaneProbe.takesConnections(resolved)) {
      throw faults.nobody(); // certainly not sent, which the failure of a call would not say
    }
    if (tls.isEmpty()) {
      stateDirectory.ifPresent(state -> checkListeners(state, faults));
    }
    try {
      return shown(method.apply(stub.withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)));
    } catch (StatusRuntimeException e) {
      throw faults.of(e, () -> PaneProbe.look(resolved, tls));
    }
  }

  /**
   * From now on calls go only to a port of the user who owns this state directory, of this user or
   * of root. While the node is down, another user could take its port and collect its key.
   */
  public void expectNodeOf(Path state) {
    stateDirectory = Optional.of(state);
  }

  private void checkListeners(Path state, PaneFaults faults) {
    try {
      Set<Integer> users = LocalSockets.listeners(resolved);
      if (users.isEmpty() && resolved.getAddress().isLoopbackAddress()) {
        throw faults.nobody();
      }
      for (int uid : users) {
        if (!LocalSockets.isSelfOrRoot(uid) && uid != LocalSockets.ownerOf(state)) {
          throw new ControlException(
              Kind.UNAVAILABLE,
              "cannot reach a node at %s: user %s listens there, who does not own %s; stop that process, and start the node"
                  .formatted(pane, Integer.toUnsignedString(uid), state));
        }
      }
    } catch (IOException e) {
      throw new ControlException(
          Kind.FAILED,
          "cannot tell which user listens at %s: cannot read %s; give --pane and set AUTH_KEY"
              .formatted(pane, e.getMessage()),
          e);
    }
  }

  /** From now on replies are for a person to read: see {@link Escapes#fields}. */
  public void escapeReplies() {
    escapes = true;
  }

  @SuppressWarnings("unchecked") // a message's builder builds the same type
  private <T> T shown(T reply) {
    return escapes && reply instanceof Message message ? (T) Escapes.fields(message) : reply;
  }

  @Override
  public void close() {
    // Java delays its exit by 0.3 s while a thread waits for a socket.
    vertx.close().toCompletionStage().toCompletableFuture().join();
  }
}
