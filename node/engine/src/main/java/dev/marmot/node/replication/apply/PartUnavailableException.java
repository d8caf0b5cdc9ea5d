package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.ChangeSetId;

/**
 * A part of a large transaction cannot be read at the moment, so its transaction is rolled back.
 */
public final class PartUnavailableException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  PartUnavailableException(ChangeSetId id) {
    super(
        "cannot read change set %s now: a raft log is being opened again; it is tried again"
            .formatted(id));
  }
}
