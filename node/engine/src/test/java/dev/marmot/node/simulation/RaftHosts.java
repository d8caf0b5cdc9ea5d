package dev.marmot.node.simulation;

/** What the simulated Raft groups need to know about the servers that run them. */
interface RaftHosts {
  /** The number of nodes with which the cluster begins. */
  int founders();

  int shards();

  /** Whether what a node sends about a log arrives, and what is sent to it. */
  boolean reaches(int node, int log);

  /** Whether the node will never start again. */
  boolean isDead(int node);

  boolean has(Setup.Ground ground);

  boolean has(Sabotage sabotage);

  Coverage coverage();
}
