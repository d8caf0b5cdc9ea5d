package dev.marmot.raft;

/** Who is answered a call, of those that have proved what {@link Trust} asks for. */
public enum Audience {
  /** Nodes of this cluster that mean this node, and were not removed. */
  MEMBERS,
  /** Those that were removed, too: this is how they learn it. */
  FORMER_MEMBERS,
  /** Members, and nodes that belong to no cluster yet and were never removed from this one. */
  NEWCOMERS,
  /** Nodes of other clusters, too: this is how they learn that they are. No row is in an answer. */
  ANYBODY
}
