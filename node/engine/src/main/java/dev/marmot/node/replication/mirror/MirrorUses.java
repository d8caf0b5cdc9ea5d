package dev.marmot.node.replication.mirror;

import dev.marmot.proto.v1.Fence;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** What a node needs its mirror for besides merging, and what it tells the keeper. Thread-safe. */
public interface MirrorUses {
  /** The limits of the feed's spool. */
  record SpoolLimits(long bytes, Duration age) {}

  /** Empty without the feed. */
  default Optional<SpoolLimits> spool() {
    return Optional.empty();
  }

  /** Whether the feed or rollbacks read it, so that it has to follow the log without the file. */
  default boolean hasReaders() {
    return false;
  }

  /** Whether the application's file awaits a snapshot, so that a copy would be of no use. */
  default boolean awaitsSnapshot() {
    return false;
  }

  /** Whether a mirror of an earlier run has the tables that replicate now. */
  default boolean accepts(Path mirror) {
    return true;
  }

  /** The mirror stands exactly at this fence. Must be quick; a failure counts as the mirror's. */
  default void passed(Fence fence, Path mirror) {}

  /** The applier has moved on, so {@link MirrorKeeper#step} may have work. Must not block. */
  default void advanced() {}
}
