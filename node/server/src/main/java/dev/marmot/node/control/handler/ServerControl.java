package dev.marmot.node.control.handler;

import dev.marmot.node.control.api.ControlPlane;
import dev.marmot.node.failover.primary.Primaries;
import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.node.failover.primary.WriterRole;
import java.util.concurrent.CompletionStage;

/** The control API of a node that holds data, as opposed to a witness. Thread-safe. */
public interface ServerControl extends ControlPlane {
  Primaries primaries();

  /** Completes when the writes of this node so far are in the order log. */
  CompletionStage<Long> flush();

  @Override
  default boolean isUsable() {
    return primaries().view().readable();
  }

  @Override
  default boolean isPrimary() {
    WriteAccess.View view = primaries().view();
    return view.role() == WriterRole.PRIMARY && view.serving();
  }
}
