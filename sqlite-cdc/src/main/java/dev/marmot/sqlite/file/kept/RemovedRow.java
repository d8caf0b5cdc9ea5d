package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.ConflictHead;

/**
 * A conflict log entry whose row Marmot may have removed. Immutable.
 *
 * @param entry its id is the number of the last change in the {@link RemovalLedger} that it was
 *     read from
 */
public record RemovedRow(ConflictHead entry, State state) {
  /** A state gives way only to a later one, so nodes agree in whatever order they hear of them. */
  public enum State {
    /** This node has found the row in its table. */
    KEPT,
    REMOVED,
    /** An operator has restored or dismissed it. */
    REVIEWED
  }
}
