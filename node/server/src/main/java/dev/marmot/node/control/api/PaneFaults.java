package dev.marmot.node.control.api;

import dev.marmot.node.config.Address;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.api.PaneProbe.Found;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * What became of a call to a control pane that failed: what the node itself said, or what the
 * network did to it. Immutable.
 *
 * @param changes whether the call changes something, so that without an answer nobody knows whether
 *     it was done
 */
record PaneFaults(Address pane, boolean changes, Duration timeout) {
  /**
   * Translates.
   *
   * @param look what answers there now; asked only when the failure does not say it
   */
  ControlException of(StatusRuntimeException failure, Supplier<Found> look) {
    Status status = failure.getStatus();
    Metadata trailers = failure.getTrailers();
    if (trailers != null && trailers.containsKey(FaultCodes.ANSWER)) {
      return new ControlException(
          FaultCodes.kind(status.getCode()), String.valueOf(status.getDescription()), failure);
    }
    return switch (look.get()) {
      case OTHER ->
          new ControlException(
              Kind.INVALID,
              "cannot ask %s: the server there is not Marmot's control API; give --pane the"
                      .formatted(pane)
                  + " bind-pane of a node, not its bind (the raft port), with https:// if it has TLS",
              failure);
      case DISTRUSTED ->
          new ControlException(
              Kind.FAILED,
              ("cannot ask %s: TLS failed; check that the control API uses TLS, that its"
                          + " certificate names this")
                      .formatted(pane)
                  + " host, and that MARMOT_PANE_CA is the file of its authority",
              failure);
      case SILENT ->
          unanswered(
              "it accepts connections, but does not answer; check that it is the bind-pane of a"
                  + " node, and that the node is not stuck",
              failure);
      case NOBODY -> unanswered("it exited before it answered; start it again", failure);
      case PANE ->
          status.getCode() == Status.Code.UNIMPLEMENTED
              ? new ControlException(
                  Kind.FAILED,
                  ("cannot ask %s: the node runs another version, which does not support this"
                              + " request;")
                          .formatted(pane)
                      + " use the same version as the node",
                  failure)
              : unanswered(
                  "the connection broke, or %d s passed".formatted(timeout.toSeconds()), failure);
    };
  }

  /** Nothing takes connections there, so that nothing was sent. */
  ControlException nobody() {
    return new ControlException(
        Kind.UNAVAILABLE,
        "cannot reach a node at %s: nothing is listening there; is the node running, and is"
                .formatted(pane)
            + " this its bind-pane?");
  }

  private ControlException unanswered(String why, Throwable failure) {
    return changes
        ? new ControlException(
            Kind.UNKNOWN_OUTCOME,
            "cannot tell whether it was done: the node at %s did not confirm it: %s; check with"
                    .formatted(pane, why)
                + " `marmot status`, then repeat the command, which is safe",
            failure)
        : new ControlException(
            Kind.UNAVAILABLE,
            "cannot get an answer from the node at %s: %s; try again".formatted(pane, why),
            failure);
  }
}
