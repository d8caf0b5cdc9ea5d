package dev.marmot.directory;

import dev.marmot.proto.v1.Cut;
import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.PiecePlace;
import java.util.Set;

/** What an item of the order log does to the state, alike on every node. Pure functions. */
final class Acceptance {
  private Acceptance() {}

  /** The state after an item; an equal one if it has no effect. */
  static DirectoryState after(DirectoryState state, OrderItem item, Set<DirectoryRule> leftOut) {
    DirectoryState.Builder next = state.toBuilder();
    if (item.hasTerm() && item.getTerm().getNumber() == state.getTerm() + 1) {
      next.setTerm(item.getTerm().getNumber()).setPrimary(item.getTerm().getPrimary());
    } else if (item.getEpoch().getRemoved()
        && !state.getRemovedList().contains(item.getEpoch().getOrigin())) {
      next.addRemoved(item.getEpoch().getOrigin());
    } else if (item.hasCut() && accepts(state, item.getCut(), leftOut)) {
      next.setCuts(state.getCuts() + 1)
          .setWriter(item.getCut().getNode())
          .setSeeding(item.getCut().getSeeding());
      if (item.getCut().getStaged()) {
        next.setLastStaged(state.getPosition() + 1);
      }
      if (item.getCut().hasTop()) {
        next.setTop(item.getCut().getTop());
      }

      // The next cut begins after this one, so its pieces come later in each shard.
      for (PiecePlace piece : item.getCut().getPiecesList()) {
        next.putShardStarts(
            piece.getShard(),
            Math.max(piece.getIndex() + 1, next.getShardStartsOrDefault(piece.getShard(), 0)));
      }
    }
    return next.build();
  }

  private static boolean accepts(DirectoryState state, Cut cut, Set<DirectoryRule> leftOut) {
    return (cut.getTerm() == state.getTerm() || leftOut.contains(DirectoryRule.CUTS_OF_THE_TERM))
        && (cut.getNumber() == state.getCuts() + 1
            || leftOut.contains(DirectoryRule.CUTS_IN_SEQUENCE));
  }
}
