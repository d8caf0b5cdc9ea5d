package dev.marmot.node.control.api;

import dev.marmot.node.common.calls.Faults;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.grpc.server.GrpcServerOptions;
import io.vertx.grpcio.server.GrpcIoServer;
import io.vertx.grpcio.server.GrpcIoServiceBridge;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Every request comes here first: it is refused, or handed to who answers it. Thread-safe. */
final class Reception {
  private static final Logger log = LoggerFactory.getLogger(Reception.class);

  /** Requests of gRPC are a few fields; those of HTTP have theirs in the address. */
  private static final int MOST_BODY_BYTES = 64 << 10;

  /** Between two checks that the user of a download still has access. */
  private static final long CHECK_MILLIS = 250;

  /** The page loads nothing from elsewhere, and nobody shows or embeds anything of the pane. */
  private static final Map<String, String> HEADERS =
      Map.of(
          "content-security-policy",
              "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
                  + " connect-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'",
          "x-frame-options", "DENY",
          "x-content-type-options", "nosniff",
          "cross-origin-resource-policy", "same-origin",
          "referrer-policy", "same-origin",
          "cache-control", "no-store",
          "server", HttpApi.SERVER);

  private final Vertx vertx;
  private final Connections connections;
  private final PaneCalls calls;
  private final Access access;
  private final LocalAccess local;
  private final Logins logins;
  private final HttpApi http = new HttpApi();
  private final Page page = new Page();
  private final StatusStream stream;
  private final ChangeStreams subscriptions;

  Reception(
      Vertx vertx,
      Connections connections,
      PaneCalls calls,
      Access access,
      LocalAccess local,
      Logins logins) {
    this.vertx = vertx;
    this.connections = connections;
    this.calls = calls;
    this.access = access;
    this.local = local;
    this.logins = logins;
    this.subscriptions = new ChangeStreams(calls.plane());
    this.stream = new StatusStream(vertx, calls);
  }

  void handle(HttpServerRequest request) {
    connections.heard(request);
    request.response().headers().addAll(HEADERS);
    request.exceptionHandler(e -> log.atDebug().setCause(e).log("a request was aborted"));
    limitBody(request);
    try {
      String length = request.getHeader("Content-Length");
      if (length != null && Long.parseLong(length) > MOST_BODY_BYTES) {
        HttpApi.refuse(request, 413, "cannot read a body of " + length + " bytes: it is too large");
      } else {
        receive(request, Caller.of(request, logins.cookieName()));
      }
    } catch (ControlException e) {
      refuse(request, e);
    } catch (IllegalArgumentException e) {
      refuse(
          request,
          new ControlException(Kind.INVALID, "cannot read the request: it is malformed", e));
    }
  }

  private void receive(HttpServerRequest request, Caller caller) {
    String path = String.valueOf(request.path());
    var unusedParameters = request.params(); // throws where they are malformed
    if (!isGrpc(request) && HttpApi.isOpen(path)) {
      // A load balancer has no key, and learns no more than where one is set.
      if (!HttpApi.isProbe(path) || caller.remote().isLoopbackAddress()) {
        access.checkPlace(caller);
      }
      if (!page.handle(request)) {
        http.handle(request, calls);
      }
      return;
    }
    boolean changes = isGrpc(request) || !request.method().equals(HttpMethod.GET);
    request.pause(); // looking at a password takes a while
    CompletableFuture<Visitor> admitted =
        access
            .admit(caller, path, changes)
            .thenCompose(
                visitor ->
                    visitor.equals(Visitor.LOCAL)
                        ? local.admit(request, caller, path)
                        : CompletableFuture.completedFuture(visitor));
    Future.fromCompletionStage(admitted, vertx.getOrCreateContext())
        .onSuccess(visitor -> answer(request, caller, visitor))
        .onFailure(refusal -> refuse(request.resume(), Faults.of(refusal)));
  }

  private void answer(HttpServerRequest request, Caller caller, Visitor visitor) {
    log.atDebug()
        .addKeyValue("method", request.method())
        .addKeyValue("path", request.path())
        .addKeyValue("who", visitor.name())
        .log("asked");
    if (request.response().closed()) {
      return;
    }
    connections.admitted(request);
    request.resume();
    PaneCalls his = calls.of(new Audit(visitor.name(), caller.remote()), visitor);
    BooleanSupplier welcome = access.welcome(caller, visitor);
    if (isGrpc(request)) {
      GrpcIoServer grpc =
          GrpcIoServer.server(vertx, new GrpcServerOptions().setMaxMessageSize(MOST_BODY_BYTES));
      GrpcIoServiceBridge.bridge(his.service()).bind(grpc);
      GrpcIoServiceBridge.bridge(subscriptions.service(request.response(), welcome)).bind(grpc);
      grpc.handle(request);
    } else if (request.path().equals(ChangeStreams.PATH)
        && request.method().equals(HttpMethod.GET)) {
      subscriptions.open(request, welcome);
    } else if (request.path().equals(StatusStream.PATH)
        && request.method().equals(HttpMethod.GET)) {
      if (!stream.open(request, welcome)) {
        refuse(
            request,
            new ControlException(Kind.BUSY, "cannot open a stream: too many are open; close one"));
      }
    } else if (request.path().equals(BackupStream.PATH)
        && request.method().equals(HttpMethod.GET)) {
      download(request, his, welcome);
    } else if (!logins.handle(request, caller, visitor)) {
      http.handle(request, his);
    }
  }

  private void download(HttpServerRequest request, PaneCalls his, BooleanSupplier welcome) {
    long timer =
        vertx.setPeriodic(
            CHECK_MILLIS,
            id -> {
              if (!welcome.getAsBoolean()) {
                connections.abort(request);
              }
            });
    var unused =
        new BackupStream(his)
            .send(request)
            .whenComplete(
                (sent, failure) -> {
                  var unusedWas = vertx.cancelTimer(timer);
                  if (failure != null) {
                    HttpApi.refuse(request, Faults.of(failure));
                  }
                });
  }

  /** Also one that does not name its length. Only gRPC reads a body, with a limit of its own. */
  private static void limitBody(HttpServerRequest request) {
    request.handler(
        part -> {
          if (request.bytesRead() > MOST_BODY_BYTES) {
            var unused = request.connection().close();
          }
        });
  }

  private static boolean isGrpc(HttpServerRequest request) {
    String type = request.getHeader("Content-Type");
    return type != null && type.startsWith("application/grpc");
  }

  /** One of gRPC is a response without a body whose headers are its trailers. */
  private static void refuse(HttpServerRequest request, ControlException refusal) {
    log.atDebug().addKeyValue("kind", refusal.kind()).log("refused");
    if (!isGrpc(request)) {
      HttpApi.refuse(request, refusal);
      return;
    }
    String message = String.valueOf(refusal.getMessage());
    var unused =
        request
            .response()
            .putHeader("Content-Type", "application/grpc")
            .putHeader(FaultCodes.ANSWER_NAME, refusal.kind().name())
            .putHeader("grpc-status", String.valueOf(FaultCodes.grpc(refusal.kind()).value()))
            .putHeader(
                "grpc-message",
                URLEncoder.encode(message, StandardCharsets.UTF_8).replace("+", "%20"))
            .end();
  }
}
