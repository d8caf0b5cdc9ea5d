package dev.marmot.raft;

/**
 * Who a node is to the others, and how it proves that. Immutable.
 *
 * @param cluster cluster id; empty while it belongs to none
 */
public record PeerIdentity(String cluster, NodeId self, Trust trust) {
  /** The newest format of this version, which both ends state when a connection begins. */
  public static final int FORMAT = 6;
}
