package dev.marmot.node.control.api;

import com.google.protobuf.Message;
import dev.marmot.node.common.trust.Role;
import dev.marmot.proto.v1.ControlGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;

/** Has a node answer on the pool, and tells gRPC what it said. Thread-safe. */
final class PaneCalls {
  private final ControlPlane plane;
  private final Executor pool;

  private final Optional<Audit> audit;
  private final Role role;
  private final boolean guest;

  PaneCalls(ControlPlane plane, Executor pool) {
    this(plane, pool, Optional.empty(), Role.VIEWER, false);
  }

  private PaneCalls(
      ControlPlane plane, Executor pool, Optional<Audit> audit, Role role, boolean guest) {
    this.guest = guest;
    this.role = role;
    this.audit = audit;
    this.plane = plane;
    this.pool = pool;
  }

  ControlPlane plane() {
    return plane;
  }

  /** The same for somebody, whose changes are written into the audit log. */
  PaneCalls of(Audit who, Visitor visitor) {
    return new PaneCalls(
        plane, pool, Optional.of(who), visitor.role(), visitor.equals(Visitor.GUEST));
  }

  <Q, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request) {
    DeclaredCall call = DeclaredCall.of(method);
    return call.changesState()
        ? audit
            .orElseThrow()
            .around(
                call.name() + " " + ProtoJson.line(withoutSecrets((Message) request)),
                () -> ask(method, request))
        : ask(method, request);
  }

  private static Message withoutSecrets(Message request) {
    Message.Builder shown = request.toBuilder();
    request.getAllFields().keySet().stream()
        .filter(field -> field.getOptions().getDebugRedact())
        .forEach(shown::clearField);
    return shown.build();
  }

  private <Q, R> CompletionStage<R> ask(MethodDescriptor<Q, R> method, Q request) {
    return onPool(node -> node.call(method, Permissions.limit(method, request, role)))
        .thenCompose(Function.identity())
        .thenApply(reply -> guest ? Permissions.forGuest(method, reply) : reply);
  }

  <T> CompletionStage<T> onPool(Function<ControlPlane, T> question) {
    try {
      return CompletableFuture.supplyAsync(() -> question.apply(plane), pool);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** All calls of the service, for gRPC. */
  ServerServiceDefinition service() {
    ServerServiceDefinition.Builder service =
        ServerServiceDefinition.builder(ControlGrpc.getServiceDescriptor());
    ControlGrpc.getServiceDescriptor().getMethods().forEach(method -> add(method, service));
    return service.build();
  }

  private <Q, R> void add(MethodDescriptor<Q, R> method, ServerServiceDefinition.Builder service) {
    service.addMethod(
        method,
        ServerCalls.asyncUnaryCall((request, observer) -> answer(call(method, request), observer)));
  }

  private static <T> void answer(CompletionStage<T> reply, StreamObserver<T> observer) {
    var unused =
        reply.whenComplete(
            (value, thrown) -> {
              if (thrown != null) {
                observer.onError(FaultCodes.toGrpc(thrown));
              } else {
                observer.onNext(value);
                observer.onCompleted();
              }
            });
  }
}
