package dev.marmot.node.replication.mirror;

import java.io.Serial;
import org.jspecify.annotations.Nullable;

/** A row is needed of a position that the mirror cannot reach at the moment. */
public final class MirrorBehindException extends IllegalStateException {
  @Serial private static final long serialVersionUID = 1L;

  MirrorBehindException(long position, @Nullable RuntimeException cause) {
    super(
        "the mirror cannot reach position %d yet (%s); it is tried again"
            .formatted(position, cause == null ? "a Raft log is closed" : cause.getMessage()),
        cause);
  }
}
