package dev.marmot.node.control;

import dev.marmot.node.trust.Role;
import dev.marmot.proto.v1.ApplicationRequest;
import dev.marmot.proto.v1.ControlGrpc;
import io.grpc.MethodDescriptor;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Which role a request needs. What is not named here is for admins. Pure functions. */
final class Permissions {
  private static final Set<String> OF_VIEWERS =
      Set.of(
          "Status",
          "Barrier",
          "Position",
          "Wait",
          "Events",
          "History",
          "Shards",
          "LocateRow",
          "Primary",
          "Policy",
          "SchemaChanges",
          "Work",
          "/metrics",
          "/login",
          "/logout",
          "/api/v1/session",
          "/api/v1/stream",
          "/api/v1/openapi.json");
  private static final Set<String> OF_OPERATORS =
      Set.of(
          "Aside",
          "ApplicationLogs",
          "RestartApplication",
          "Conflicts",
          "Held",
          "Sinks",
          "Retry",
          "Removals",
          "RetryRemovals",
          "ApplySchema",
          "Move",
          "MovePrimary",
          "TrialFailover",
          "Drain",
          "Rebalance",
          "Verify",
          "CancelWork",
          "SetLogLevel",
          "Threads",
          "Config",
          "/api/v1/jobs",
          "/api/v1/jobs/cancel");

  /** The calls of {@code control.proto} by their two paths. */
  private static final Map<String, String> CALLS = calls();

  private Permissions() {}

  private static Map<String, String> calls() {
    Map<String, String> calls = new HashMap<>();
    for (MethodDescriptor<?, ?> method : ControlGrpc.getServiceDescriptor().getMethods()) {
      DeclaredCall call = DeclaredCall.of(method);
      calls.put(call.path(), call.name());
      calls.put("/" + method.getFullMethodName(), call.name());
    }
    return Map.copyOf(calls);
  }

  /** Keeps a request from doing what another call would refuse to this role. */
  static <Q> Q limit(MethodDescriptor<Q, ?> method, Q request, Role role) {
    return request instanceof ApplicationRequest restart && !role.includes(Role.ADMIN)
        ? method.parseRequest(
            restart.toBuilder().setKeepStopped(true).build().toByteString().newInput())
        : request;
  }

  /** The least role that is answered at a path of HTTP or gRPC. */
  static Role needed(String path) {
    String what = CALLS.getOrDefault(path, path);
    if (OF_VIEWERS.contains(what)) {
      return Role.VIEWER;
    }
    return OF_OPERATORS.contains(what) ? Role.OPERATOR : Role.ADMIN;
  }
}
