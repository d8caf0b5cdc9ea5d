package dev.marmot.raft;

/**
 * Who a node is to the others, and how it proves that. Immutable.
 *
 * @param cluster cluster id; empty while it belongs to none
 */
public record PeerIdentity(String cluster, NodeId self, Trust trust) {
  /**
   * The format of this version (docs/reference/formats.md#releases). Both ends state it when a
   * connection begins, and they connect only if it is the same.
   */
  public static final int FORMAT = 7;
}
