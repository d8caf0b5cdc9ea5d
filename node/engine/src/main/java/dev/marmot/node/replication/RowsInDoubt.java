package dev.marmot.node.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.sqlite.ChecksumMismatchException;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether the rows of the file are what its position says. While they are not, nothing is applied,
 * and the logs keep everything. Thread-safe.
 */
final class RowsInDoubt {
  private static final Logger log = LoggerFactory.getLogger(RowsInDoubt.class);

  private final ChunkIndex chunks;
  private final Runnable wakeRecovery;

  @GuardedBy("this")
  private ChunkIndex.@Nullable Hold hold;

  @GuardedBy("this")
  private @Nullable ChecksumMismatchException mismatch;

  RowsInDoubt(ChunkIndex chunks, Runnable wakeRecovery) {
    this.wakeRecovery = wakeRecovery;
    this.chunks = chunks;
  }

  synchronized boolean any() {
    return hold != null;
  }

  synchronized void begin() {
    if (hold == null) {
      hold = chunks.hold();
    }
  }

  /**
   * Runs a step of the applier unless the rows are in doubt. They are from the moment at which a
   * migration gives another result here than at its author.
   *
   * @return whether the step did something
   */
  boolean apply(BooleanSupplier step) {
    try {
      return !any() && step.getAsBoolean();
    } catch (ChecksumMismatchException e) {
      log.atWarn()
          .addKeyValue("reason", e.getMessage())
          .log("taking a snapshot from the author of a schema change");
      synchronized (this) {
        mismatch = e;
        begin();
      }
      wakeRecovery.run();
      return false;
    }
  }

  /** A snapshot may have become necessary for another reason. */
  void wakeRecovery() {
    wakeRecovery.run();
  }

  /** The last such migration since the start; it stays known after the snapshot. */
  synchronized Optional<ChecksumMismatchException> mismatch() {
    return Optional.ofNullable(mismatch);
  }

  /** A snapshot is installed. */
  synchronized void end() {
    if (hold != null) {
      hold.close();
      hold = null;
    }
  }
}
