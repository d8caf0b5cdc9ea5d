package dev.marmot.node.cluster.snapshot;

import java.io.IOException;

/**
 * A node gives no snapshot while others can: rows of it are too large to be sent, and it does not
 * know what the order log has under their keys.
 */
public final class LargeRowsException extends IOException {
  private static final long serialVersionUID = 1;

  LargeRowsException(int rows) {
    super(
        "%d of its rows are larger than --max-row-bytes and were never sent, so others are asked first"
            .formatted(rows));
  }
}
