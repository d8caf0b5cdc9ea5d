package dev.marmot.node.control.api;

import dev.marmot.node.common.trust.Role;
import dev.marmot.proto.v1.ApplicationRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.StatusReply;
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

  /** Unlike viewers, guests see neither the log, which has rows and paths, nor the schema. */
  private static final Set<String> SAME_FOR_ALL =
      Set.of(
          "Barrier", "Position", "Wait", "Primary", "Shards", "/metrics", "/api/v1/openapi.json");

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

  /** Whether guests get the same answer as admins. */
  static boolean isSameForAll(String path) {
    return SAME_FOR_ALL.contains(CALLS.getOrDefault(path, path));
  }

  /** Whether any user of this machine is answered by a node without credentials. */
  static boolean isForGuests(String path) {
    return isSameForAll(path) || "Status".equals(CALLS.get(path));
  }

  /** Whether {@code marmot migrate} needs it, which the owner of the database runs. */
  static boolean isForMigrations(String path) {
    return "SpreadKeys".equals(CALLS.get(path));
  }

  /** Takes the list of the application's busiest files out of a reply for a guest. */
  static <R> R forGuest(MethodDescriptor<?, R> method, R reply) {
    if (reply instanceof StatusReply status && status.hasDirectory()) {
      StatusReply.Builder shown = status.toBuilder();
      shown.getDirectoryBuilder().clearCostliest();
      return method.parseResponse(shown.build().toByteString().newInput());
    }
    return reply;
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
