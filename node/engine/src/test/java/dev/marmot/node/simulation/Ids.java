package dev.marmot.node.simulation;

import dev.marmot.proto.v1.ChangeSetRef;
import dev.marmot.sqlite.ChangeSetId;

/** Reads ids from the wire. */
final class Ids {
  private Ids() {}

  static ChangeSetId of(ChangeSetRef wire) {
    return new ChangeSetId(wire.getOrigin(), wire.getEpoch(), wire.getNumber());
  }
}
