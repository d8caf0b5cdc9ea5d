package dev.marmot.node.replication;

import dev.marmot.node.replication.order.OlderCopyCheck;
import dev.marmot.node.replication.order.OlderCopyException;
import dev.marmot.sqlite.Snapshot;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Stops what would go on with a file that was set back to an older copy of itself, and tells
 * whoever watches. Thread-safe.
 */
record OlderCopyGuard(int self, OlderCopyCheck check, Consumer<RuntimeException> watcher) {
  /** The watcher is told each time: the step fails again at each further try. */
  <T> T told(Supplier<T> step) {
    try {
      return step.get();
    } catch (OlderCopyException e) {
      watcher.accept(e);
      throw e;
    }
  }

  /** A snapshot may know more of this node's own changes than the file. */
  void look(Snapshot snapshot) {
    check
        .proof(snapshot.state().lastOf(self))
        .ifPresent(
            proof -> {
              OlderCopyException failure = new OlderCopyException(proof);
              watcher.accept(failure);
              throw failure;
            });
  }
}
