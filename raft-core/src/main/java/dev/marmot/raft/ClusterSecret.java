package dev.marmot.raft;

import java.util.List;

/** What all nodes of a cluster know, and nobody else. It never leaves a node. Thread-safe. */
@FunctionalInterface
public interface ClusterSecret {
  /**
   * The secret as it is now, at least one. This node calls with the first and is called with any,
   * so that it can be changed on one node after the other.
   */
  List<byte[]> keys();
}
