package dev.marmot.node.control.handler;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.raft.ChangeException;
import dev.marmot.raft.Failures;
import dev.marmot.raft.PeerCallException;
import dev.marmot.raft.ProposalException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** What operators are told when a change of the cluster fails. Pure functions. */
final class ClusterFaults {
  private ClusterFaults() {}

  static ControlException invalid(String message) {
    return new ControlException(Kind.INVALID, message);
  }

  /** All of this can be asked for again, so a node that does not answer is no more than that. */
  static <T> CompletionStage<T> told(CompletionStage<T> done) {
    return done.exceptionallyCompose(
        failure -> {
          Throwable cause = Failures.root(failure);
          return CompletableFuture.failedFuture(
              new ControlException(kind(cause), String.valueOf(cause.getMessage()), cause));
        });
  }

  private static Kind kind(Throwable cause) {
    if (cause instanceof ChangeException change) {
      return change.outcome() == ChangeException.Outcome.NOT_NOW
          ? Kind.UNAVAILABLE
          : Kind.UNKNOWN_OUTCOME;
    }
    if (cause instanceof ProposalException proposal) {
      return proposal.outcome() == ProposalException.Outcome.NOT_PROPOSED
          ? Kind.UNAVAILABLE
          : Kind.UNKNOWN_OUTCOME;
    }
    return cause instanceof PeerCallException ? Kind.UNAVAILABLE : Kind.FAILED;
  }
}
