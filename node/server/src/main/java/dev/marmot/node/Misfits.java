package dev.marmot.node;

import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.raft.RemovedException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** That this node does not belong is fatal while it starts, a warning later. Immutable. */
record Misfits(BooleanSupplier everReady, Consumer<String> warn, Consumer<Throwable> failed)
    implements PeerWatch.Events {
  @Override
  public void differs(boolean ends, String why) {
    if (everReady.getAsBoolean()) {
      warn.accept(why);
    } else if (ends) {
      failed.accept(new IllegalStateException(why));
    }
  }

  @Override
  public void leftOut(String why) {
    failed.accept(new RemovedException(why));
  }
}
