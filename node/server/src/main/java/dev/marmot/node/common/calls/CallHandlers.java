package dev.marmot.node.common.calls;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import io.grpc.MethodDescriptor;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Who answers which call of the control service. Thread-safe. */
public final class CallHandlers {
  private final Map<String, Function<?, ? extends CompletionStage<?>>> handlers =
      new ConcurrentHashMap<>();

  /** Names who answers a call. */
  public <Q, R> CallHandlers on(
      MethodDescriptor<Q, R> method, Function<Q, CompletionStage<R>> handler) {
    handlers.put(method.getFullMethodName(), handler);
    return this;
  }

  /** The same for an answer that nobody has to wait for. */
  public <Q, R> CallHandlers atOnce(MethodDescriptor<Q, R> method, Function<Q, R> handler) {
    return on(method, request -> CompletableFuture.completedFuture(handler.apply(request)));
  }

  /** Whether anybody answers a call. */
  public boolean knows(MethodDescriptor<?, ?> method) {
    return handlers.containsKey(method.getFullMethodName());
  }

  /** Answers a call. */
  public <Q, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request) {
    @SuppressWarnings("unchecked") // it was given together with a method of these types
    Function<Q, CompletionStage<R>> handler =
        (Function<Q, CompletionStage<R>>) handlers.get(method.getFullMethodName());
    if (handler == null) {
      throw new ControlException(
          Kind.FAILED,
          "cannot do %s: this node does not know it".formatted(method.getBareMethodName()));
    }
    return handler.apply(request);
  }
}
