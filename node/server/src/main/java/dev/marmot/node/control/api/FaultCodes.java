package dev.marmot.node.control.api;

import dev.marmot.node.common.calls.Faults;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.stream.Stream;

/** How HTTP and gRPC report each kind of failure. Pure functions. */
final class FaultCodes {
  /** In every refusal of a pane, so that a client knows it from what the network says. */
  static final String ANSWER_NAME = "marmot-answer";

  static final Metadata.Key<String> ANSWER =
      Metadata.Key.of(ANSWER_NAME, Metadata.ASCII_STRING_MARSHALLER);

  private FaultCodes() {}

  static int http(Kind kind) {
    return switch (kind) {
      case INVALID -> 400;
      case UNAUTHENTICATED -> 401;
      case FORBIDDEN -> 403;
      case GONE -> 410;
      case BUSY -> 429;
      case FAILED, UNKNOWN_OUTCOME -> 500;
      case UNAVAILABLE -> 503;
      case TIMEOUT -> 504;
    };
  }

  static Status.Code grpc(Kind kind) {
    return switch (kind) {
      case INVALID -> Status.Code.INVALID_ARGUMENT;
      case UNAUTHENTICATED -> Status.Code.UNAUTHENTICATED;
      case FORBIDDEN -> Status.Code.PERMISSION_DENIED;
      case GONE -> Status.Code.OUT_OF_RANGE;
      case BUSY -> Status.Code.RESOURCE_EXHAUSTED;
      case FAILED -> Status.Code.INTERNAL;
      case UNKNOWN_OUTCOME -> Status.Code.UNKNOWN;
      case UNAVAILABLE -> Status.Code.UNAVAILABLE;
      case TIMEOUT -> Status.Code.DEADLINE_EXCEEDED;
    };
  }

  /** The inverse of {@link #grpc}; a code that no node sends means {@code FAILED}. */
  static Kind kind(Status.Code code) {
    return Stream.of(Kind.values()).filter(it -> grpc(it) == code).findFirst().orElse(Kind.FAILED);
  }

  static StatusRuntimeException toGrpc(Throwable thrown) {
    ControlException fault = Faults.of(thrown);
    Metadata trailers = new Metadata();
    trailers.put(ANSWER, fault.kind().name());
    return Status.fromCode(grpc(fault.kind()))
        .withDescription(fault.getMessage())
        .withCause(fault)
        .asRuntimeException(trailers);
  }
}
