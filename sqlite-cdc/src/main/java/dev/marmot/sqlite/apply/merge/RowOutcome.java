package dev.marmot.sqlite.apply.merge;

import dev.marmot.sqlite.Conflict;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What becomes of a row of a source. */
enum RowOutcome {
  /** The target has it, or a newer version. */
  PRESENT(false, null),
  ADD(false, null),
  UPDATE(false, null),
  /** The target's version of the same row stays. */
  OVERWRITTEN(false, Conflict.Reason.OVERWRITTEN),
  /** The source has not changed it, and the target has deleted or replaced it. */
  OBSOLETE(true, null),
  KEY_TAKEN(true, Conflict.Reason.INSERTED_TWICE),
  UNIQUE_TAKEN(true, Conflict.Reason.DISPLACED),
  DELETED(true, Conflict.Reason.DELETED),
  ORPHANED(true, Conflict.Reason.ORPHANED);

  private final boolean displaced;
  private final Conflict.@Nullable Reason reason;

  RowOutcome(boolean displaced, Conflict.@Nullable Reason reason) {
    this.displaced = displaced;
    this.reason = reason;
  }

  /** Whether a reference to the row would find another row in the target, or none. */
  boolean isDisplaced() {
    return displaced;
  }

  boolean writes() {
    return this == ADD || this == UPDATE;
  }

  /** Empty if the row does not go to the conflict log. */
  Optional<Conflict.Reason> reason() {
    return Optional.ofNullable(reason);
  }
}
