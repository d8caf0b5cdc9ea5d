package dev.marmot.node.backup.store;

import java.io.IOException;
import java.util.List;

/** A store has the data of several clusters, and the operator has to choose. */
public final class AmbiguousStoreException extends IOException {
  private static final long serialVersionUID = 1L;

  AmbiguousStoreException(ObjectStore store, List<String> histories) {
    super(
        "cannot restore from %s: it has the data of %d clusters: %s; choose one with --history, or beside --restore-from with --restore-history"
            .formatted(store, histories.size(), String.join("; ", histories)));
  }
}
