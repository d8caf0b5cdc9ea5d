package dev.marmot.node.control.database;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the callers that find the file in one state share one flush, also after it has succeeded. A
 * read with nothing unsent is therefore confirmed on the caller's thread. Thread-safe.
 */
final class SharedFlush {
  private final Supplier<Optional<?>> stamps;
  private final Function<BooleanSupplier, CompletionStage<Long>> flush;
  private final LongSupplier position;
  private volatile @Nullable Flush newest;

  /** Completes when all that the file had at the stamp is in the order log. */
  private record Flush(Optional<?> stamp, CompletableFuture<Long> done) {}

  /**
   * @param stamps two are equal only if the file has not changed; empty if that is not known
   * @param flush fails if its receipt does not hold
   * @param position where this node stands in the order log
   */
  SharedFlush(
      Supplier<Optional<?>> stamps,
      Function<BooleanSupplier, CompletionStage<Long>> flush,
      LongSupplier position) {
    this.stamps = stamps;
    this.flush = flush;
    this.position = position;
  }

  /** Completes with a position that has all commits so far. */
  CompletableFuture<Long> order(BooleanSupplier receipt) {
    Optional<?> stamp = stamps.get(); // before the flush, which then covers it
    Flush known = newest;
    if (known == null
        || stamp.isEmpty()
        || !stamp.equals(known.stamp())
        || known.done().isCompletedExceptionally()) {
      CompletableFuture<Long> done = flush.apply(receipt).toCompletableFuture();
      newest = new Flush(stamp, done);
      return done.copy();
    }
    // If the other caller's flush fails, this one's may not, and reports its own reason.
    return known
        .done()
        .handle((at, failure) -> failure == null && receipt.getAsBoolean())
        .thenCompose(
            holds ->
                holds
                    ? known.done().thenApply(at -> Math.max(at, position.getAsLong()))
                    : flush.apply(receipt));
  }
}
