package dev.marmot.node.replication;

import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** What one thread is asked to do by others. Thread-safe; {@link #next} belongs to that thread. */
final class Requests<T> {
  private final Queue<Request<T>> waiting = new ConcurrentLinkedQueue<>();

  private record Request<T>(T what, CompletableFuture<Boolean> done) {}

  /** Completes with what was answered once it is done. */
  CompletionStage<Boolean> ask(T what) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    waiting.add(new Request<>(what, done));
    return done;
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Does the oldest, if there is one, and answers it with true. */
  void next(Consumer<T> step) {
    var unused =
        next(
            what -> true,
            what -> {
              step.accept(what);
              return true;
            });
  }

  /**
   * Does the oldest, if there is one, and answers it; who asked is told of its failure, too.
   *
   * @param now whether it can be done now; else it stays
   * @return whether it was done
   */
  boolean next(Predicate<T> now, Predicate<T> step) {
    Request<T> next = waiting.peek();
    if (next == null) {
      return false;
    }
    try {
      if (!now.test(next.what())) {
        return false;
      }
      next.done().complete(step.test(next.what()));
    } catch (RuntimeException e) {
      next.done().completeExceptionally(e);
      throw e;
    } finally {
      if (next.done().isDone()) {
        waiting.remove();
      }
    }
    return true;
  }
}
