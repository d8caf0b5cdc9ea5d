package dev.marmot.node.control.api;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import dev.marmot.node.common.calls.Faults;
import dev.marmot.node.common.trust.Guesses;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.ControlGrpc;
import io.grpc.MethodDescriptor;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;

/** The HTTP/JSON side of the pane. Thread-safe. */
final class HttpApi {
  /** Tells a client that it has reached a pane, and nothing else. */
  static final String SERVER = "marmot";

  private static final String PROBLEM = "application/problem+json";
  private static final String PLAIN = "text/plain; version=0.0.4; charset=utf-8";

  /** Paths whose own verb is answered before a route is looked for. */
  private static final Map<String, HttpMethod> ELSEWHERE =
      Map.of(
          BackupStream.PATH,
          HttpMethod.GET,
          ChangeStreams.PATH,
          HttpMethod.GET,
          StatusStream.PATH,
          HttpMethod.GET,
          "/api/v1/session",
          HttpMethod.GET,
          "/login",
          HttpMethod.POST,
          "/logout",
          HttpMethod.POST);

  private final Map<String, Route> routes = new HashMap<>();

  private final Jobs jobs = new Jobs();

  HttpApi() {
    routes.put(
        "/healthz",
        new Route(
            HttpMethod.GET,
            (request, calls) -> calls.onPool(ControlPlane::alive).thenApply(HttpApi::alive)));
    routes.put(
        "/readyz",
        new Route(
            HttpMethod.GET,
            (request, calls) -> calls.onPool(ControlPlane::readiness).thenApply(HttpApi::ready)));
    routes.put(
        "/primary",
        new Route(
            HttpMethod.GET,
            (request, calls) -> calls.onPool(ControlPlane::isPrimary).thenApply(HttpApi::primary)));
    routes.put(
        "/usable",
        new Route(
            HttpMethod.GET,
            (request, calls) -> calls.onPool(ControlPlane::isUsable).thenApply(HttpApi::usable)));
    routes.put(
        "/metrics",
        new Route(
            HttpMethod.GET,
            (request, calls) ->
                calls
                    .onPool(ControlPlane::metrics)
                    .thenApply(text -> new Reply(200, PLAIN, text))));
    routes.put(
        "/api/v1/openapi.json", new Route(HttpMethod.GET, (request, calls) -> description()));
    routes.put("/api/v1/jobs", new Route(HttpMethod.GET, this::jobs));
    routes.put("/api/v1/jobs/cancel", new Route(HttpMethod.POST, this::cancel));
    ControlGrpc.getServiceDescriptor().getMethods().forEach(this::add);
  }

  /** Opens the path that {@code control.proto} gives a call. */
  private <Q, R> void add(MethodDescriptor<Q, R> method) {
    DeclaredCall call = DeclaredCall.of(method);
    routes.put(
        call.path(),
        new Route(call.verb(), (request, calls) -> answer(method, call.request(), request, calls)));
  }

  private <Q, R> CompletionStage<Reply> answer(
      MethodDescriptor<Q, R> method, Descriptor type, HttpServerRequest request, PaneCalls calls) {
    InputStream fields = QueryFields.read(type, request::getParam).toByteString().newInput();
    CompletionStage<JsonObject> answer =
        calls
            .call(method, method.parseRequest(fields))
            .thenApply(reply -> ProtoJson.object((Message) reply));
    String prefer = request.getHeader("Prefer");
    boolean post = request.method().equals(HttpMethod.POST);
    // Operators can read the results of jobs, and a token would give them all data.
    boolean secret = method.equals(ControlGrpc.getCreateTokenMethod());
    if (post && !secret && prefer != null && prefer.contains("respond-async")) { // RFC 7240
      String what = String.valueOf(method.getBareMethodName());
      JsonObject job = jobs.begin(what, answer, failure -> problem(Faults.of(failure)));
      request.response().putHeader("Location", "/api/v1/jobs?id=" + job.getLong("id"));
      return CompletableFuture.completedFuture(Reply.of(202, job));
    }
    return answer.thenApply(reply -> Reply.of(200, reply));
  }

  private CompletionStage<Reply> jobs(HttpServerRequest request, PaneCalls calls) {
    if (request.getParam("id") == null) {
      return CompletableFuture.completedFuture(Reply.of(200, jobs.all()));
    }
    return ofJob(request, job -> Jobs.withProgress(job, calls));
  }

  private CompletionStage<Reply> cancel(HttpServerRequest request, PaneCalls calls) {
    return ofJob(request, job -> Jobs.cancel(job, calls));
  }

  private CompletionStage<Reply> ofJob(
      HttpServerRequest request, Function<JsonObject, CompletionStage<JsonObject>> action) {
    String id = request.getParam("id", "");
    return (id.matches("[0-9]{1,18}") ? jobs.job(Long.parseLong(id)) : Optional.<JsonObject>empty())
        .map(job -> action.apply(job).thenApply(now -> Reply.of(200, now)))
        .orElseGet(() -> CompletableFuture.completedFuture(error(404, "no such job: " + id)));
  }

  private static CompletionStage<Reply> description() {
    try (InputStream in = HttpApi.class.getResourceAsStream("/pane/openapi.json")) {
      byte[] text = Objects.requireNonNull(in, "openapi.json").readAllBytes();
      return CompletableFuture.completedFuture(
          new Reply(200, "application/json", new String(text, StandardCharsets.UTF_8)));
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Whether anybody may ask for a path. */
  static boolean isOpen(String path) {
    return isProbe(path) || Page.isOpen(path);
  }

  /** Whether it is a path for load balancers and orchestrators. */
  static boolean isProbe(String path) {
    return path.equals("/healthz")
        || path.equals("/readyz")
        || path.equals("/primary")
        || path.equals("/usable");
  }

  void handle(HttpServerRequest request, PaneCalls calls) {
    Route route = routes.get(request.path());
    HttpMethod verb = route == null ? ELSEWHERE.get(request.path()) : route.method();
    if (verb == null) {
      send(request, error(404, "no such path: " + request.path()));
    } else if (route == null || !route.accepts(request.method())) {
      request.response().putHeader("Allow", verb.name());
      send(request, error(405, request.path() + " takes " + verb + ", not " + request.method()));
    } else {
      var unused =
          answer(route, request, calls)
              .whenComplete(
                  (reply, thrown) -> send(request, thrown == null ? reply : error(thrown)));
    }
  }

  static void refuse(HttpServerRequest request, int status, String why) {
    send(request, error(status, why));
  }

  static void refuse(HttpServerRequest request, ControlException refusal) {
    if (refusal.kind() == Kind.UNAUTHENTICATED) {
      request.response().putHeader("WWW-Authenticate", Access.CHALLENGE);
    } else if (refusal.kind() == Kind.BUSY) {
      request.response().putHeader("Retry-After", Long.toString(Guesses.EACH.toSeconds()));
    }
    send(request, error(refusal));
  }

  private static CompletionStage<Reply> answer(
      Route route, HttpServerRequest request, PaneCalls calls) {
    try {
      return route.handler().apply(request, calls);
    } catch (ControlException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static Reply alive(boolean alive) {
    return Reply.of(alive ? 200 : 503, new JsonObject().put("alive", alive));
  }

  private static Reply primary(boolean serving) {
    return Reply.of(serving ? 200 : 503, new JsonObject().put("primary", serving));
  }

  private static Reply usable(boolean usable) {
    return Reply.of(usable ? 200 : 503, new JsonObject().put("usable", usable));
  }

  private static Reply ready(Readiness readiness) {
    return Reply.of(
        readiness.ready() ? 200 : 503,
        new JsonObject()
            .put("ready", readiness.ready())
            .put("reasons", new JsonArray(readiness.reasons()))
            .put("warnings", new JsonArray(readiness.warnings())));
  }

  private static Reply error(Throwable thrown) {
    ControlException fault = Faults.of(thrown);
    return Reply.of(FaultCodes.http(fault.kind()), PROBLEM, problem(fault));
  }

  private static Reply error(int status, String message) {
    return Reply.of(status, PROBLEM, problem(status, Kind.INVALID.name(), message));
  }

  static JsonObject problem(ControlException fault) {
    return problem(
        FaultCodes.http(fault.kind()), fault.kind().name(), String.valueOf(fault.getMessage()));
  }

  /** An RFC 9457 problem; {@code error} repeats {@code detail} for clients of the first release. */
  private static JsonObject problem(int status, String kind, String message) {
    return new JsonObject()
        .put("title", HttpResponseStatus.valueOf(status).reasonPhrase())
        .put("status", status)
        .put("detail", message)
        .put("kind", kind)
        .put("error", message);
  }

  static void send(HttpServerRequest request, JsonObject answer) {
    send(request, Reply.of(200, answer));
  }

  private static void send(HttpServerRequest request, Reply reply) {
    var unused =
        request
            .response()
            .setStatusCode(reply.status())
            .putHeader("Content-Type", reply.type())
            .end(reply.body());
  }

  /** What a path does. Immutable. */
  private record Route(
      HttpMethod method, BiFunction<HttpServerRequest, PaneCalls, CompletionStage<Reply>> handler) {
    boolean accepts(HttpMethod given) {
      return given.equals(method)
          || (given.equals(HttpMethod.HEAD) && method.equals(HttpMethod.GET));
    }
  }

  /** An answer with its body. Immutable. */
  private record Reply(int status, String type, String body) {
    static Reply of(int status, JsonObject json) {
      return of(status, "application/json", json);
    }

    static Reply of(int status, String type, JsonObject json) {
      return new Reply(status, type, json.encodePrettily() + "\n");
    }
  }
}
