package dev.marmot.node.failover.primary;

/** What a node is to its application. */
public enum WriterRole {
  /** All nodes write. */
  WRITER,
  PRIMARY,
  STANDBY
}
