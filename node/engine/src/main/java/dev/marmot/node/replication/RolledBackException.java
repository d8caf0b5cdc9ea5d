package dev.marmot.node.replication;

/** Commits cannot be confirmed, because their node rolls back what it has not sent. */
public final class RolledBackException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public RolledBackException(int node) {
    super(
        "cannot confirm the commits: node %d is not the primary, and rolls back what it has not sent; look on the primary whether they took effect"
            .formatted(node));
  }
}
