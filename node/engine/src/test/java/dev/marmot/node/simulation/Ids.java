package dev.marmot.node.simulation;

import dev.marmot.node.replication.order.ChangeSetId;
import dev.marmot.proto.v1.ChangeSetRef;

/** Reads ids from the wire. */
final class Ids {
  private Ids() {}

  static ChangeSetId of(ChangeSetRef wire) {
    return new ChangeSetId(wire.getOrigin(), wire.getEpoch(), wire.getNumber());
  }
}
