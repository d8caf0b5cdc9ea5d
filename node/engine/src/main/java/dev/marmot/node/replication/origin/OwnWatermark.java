package dev.marmot.node.replication.origin;

import dev.marmot.sqlite.ChangeSource;
import dev.marmot.sqlite.ReplicaState;
import java.util.OptionalLong;

/**
 * Finds the watermarks that an origin announces in one epoch
 * (docs/internals/merging.md#watermarks). Confined to the origin's thread, unless a method says
 * otherwise.
 */
final class OwnWatermark {
  /** Every node stores each watermark, so a busy origin announces one only so often. */
  private static final long EVERY_MILLIS = 1_000;

  private volatile long announced = -1;
  private long nextMillis = Long.MIN_VALUE;

  /** It may be announced when the change log is captured up to {@link #candidateSeq}. */
  private OptionalLong candidate = OptionalLong.empty();

  private long candidateSeq;

  /** Whether the writer window begins at the announced watermark, or has passed it. Thread-safe. */
  boolean isReached(ReplicaState state) {
    return state.windowStart() > announced;
  }

  /** Reads the newest row of the change log, and before that a watermark if one is due. */
  long newestSeq(ChangeSource store, ReplicaState state, long capturedSeq, long now) {
    boolean awaited = candidate.isPresent() && capturedSeq < candidateSeq;
    boolean due = !awaited && (now >= nextMillis || isReached(state));
    long watermark = due ? store.watermark() : -1;
    store.captureSchemaChange();
    long newest = store.newestSeq();
    if (due) {
      nextMillis = now + EVERY_MILLIS;
      candidate = watermark > announced ? OptionalLong.of(watermark) : OptionalLong.empty();
      candidateSeq = newest;
    }
    return newest;
  }

  /** The watermark for the record that covers the change log up to a row, if it gets one. */
  OptionalLong take(long capturedSeq) {
    OptionalLong taken = capturedSeq >= candidateSeq ? candidate : OptionalLong.empty();
    if (taken.isPresent()) {
      announced = taken.getAsLong();
      candidate = OptionalLong.empty();
    }
    return taken;
  }
}
