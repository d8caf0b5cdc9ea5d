package dev.marmot.node.control.api;

import dev.marmot.node.common.calls.Faults;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.StatusRequest;
import dev.marmot.raft.LocalSockets;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Decides what a caller on loopback may do when the node has no credentials. The node's user and
 * root are admins, and every other user is a guest. Thread-safe.
 */
final class LocalAccess {
  private static final String ADVICE =
      "run the command as the node's user or as root, or set AUTH_KEY for the node and the client";

  private final PaneCalls calls;
  private final Executor lookups;
  private final Map<HttpConnection, CompletableFuture<Integer>> users =
      Collections.synchronizedMap(new WeakHashMap<>());

  LocalAccess(PaneCalls calls, Executor lookups) {
    this.calls = calls;
    this.lookups = lookups;
  }

  /** Who the caller is, if that user may ask for this path; else it fails. */
  CompletableFuture<Visitor> admit(HttpServerRequest request, Caller caller, String path) {
    if (Permissions.isSameForAll(path)) { // applications ask after each commit
      return CompletableFuture.completedFuture(Visitor.GUEST);
    }
    return user(request.connection(), caller)
        .thenCompose(uid -> identify(uid, path))
        .exceptionally(
            failure -> {
              if (Permissions.isForGuests(path)) {
                return Visitor.GUEST;
              }
              new Audit(Visitor.GUEST.name(), caller.remote()).log(path, "refused");
              ControlException fault = Faults.of(failure);
              throw fault.kind() == Kind.FORBIDDEN
                  ? new ControlException(
                      Kind.FORBIDDEN,
                      "cannot answer %s: %s; %s".formatted(path, fault.getMessage(), ADVICE),
                      fault)
                  : fault;
            });
  }

  private CompletableFuture<Integer> user(HttpConnection connection, Caller caller) {
    // A proxy, such as Marmot's own, may run as the node's user.
    if (caller.header("Forwarded").or(() -> caller.header("X-Forwarded-For")).isPresent()) {
      return CompletableFuture.failedFuture(
          new ControlException(Kind.FORBIDDEN, "a proxy hides which user sent the request"));
    }
    InetSocketAddress own = address(connection.localAddress(true));
    InetSocketAddress other = address(connection.remoteAddress(true));
    return users.computeIfAbsent(
        connection, any -> CompletableFuture.supplyAsync(() -> lookUp(own, other), lookups));
  }

  private static InetSocketAddress address(SocketAddress address) {
    return new InetSocketAddress(address.hostAddress(), address.port());
  }

  private static int lookUp(InetSocketAddress own, InetSocketAddress other) {
    try {
      return LocalSockets.peer(own, other)
          .orElseThrow(
              () ->
                  new ControlException(
                      Kind.FORBIDDEN, "no process of this machine has the connection open"));
    } catch (IOException e) {
      throw unknown(e);
    }
  }

  private CompletableFuture<Visitor> identify(int uid, String path) {
    try {
      if (LocalSockets.isSelfOrRoot(uid)) {
        return CompletableFuture.completedFuture(Visitor.LOCAL);
      }
      ControlException refusal =
          new ControlException(
              Kind.FORBIDDEN,
              "the caller is user %s, and the node runs as user %s without AUTH_KEY"
                  .formatted(
                      Integer.toUnsignedString(uid),
                      Integer.toUnsignedString(LocalSockets.self())));
      return Permissions.isForMigrations(path)
          ? calls
              .call(ControlGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
              .thenApply(status -> owner(uid, status.getDatabase(), refusal))
              .toCompletableFuture()
          : CompletableFuture.failedFuture(refusal);
    } catch (IOException e) {
      throw unknown(e);
    }
  }

  private static Visitor owner(int uid, String database, ControlException refusal) {
    try {
      if (database.isEmpty() || LocalSockets.ownerOf(Path.of(database)) != uid) {
        throw refusal;
      }
      return Visitor.DATABASE_OWNER;
    } catch (IOException e) {
      throw unknown(e);
    }
  }

  private static ControlException unknown(IOException cause) {
    return new ControlException(
        Kind.FORBIDDEN,
        "the node can tell local users apart only with AUTH_KEY, since it cannot read "
            + cause.getMessage(),
        cause);
  }
}
