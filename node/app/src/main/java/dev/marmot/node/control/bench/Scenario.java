package dev.marmot.node.control.bench;

import java.util.Locale;

/** What can be measured, in the order in which it is. */
public enum Scenario {
  /** All nodes for the first time, until all are ready. */
  START,
  /** What the hooks of Marmot cost an application that connects and inserts rows. */
  HOOKS,
  /** What nodes take that have nothing to do. */
  IDLE,
  /** Latency at random intervals, bulk load, memory afterwards and restart. */
  HEADLINE,
  /** From a commit on one node until its row can be read on all others. */
  DELAY,
  /** Many rows from one node, in transactions of different size, until all have them. */
  BULK,
  /** Many rows from every node at the same time. */
  WRITERS,
  /** A node that was killed, until it is ready again. */
  RESTART,
  /** A node that was away while many rows were written, until it has them. */
  CATCHUP,
  /** A node without a file joins the cluster, until it is ready. */
  JOIN,
  /** One large transaction into a table with four random indexes. */
  LARGE,
  /** What the HTTP proxy adds to reads and writes, and what a large upload costs. */
  PROXY,
  /** The pause of writes when the primary hands over, and when it falls silent. */
  FAILOVER,
  /** What {@code --data-dir} costs, on clusters of its own. Runs only if it is named. */
  DIRECTORY;

  /** Whether it runs on the second cluster, which has a primary and proxies. */
  boolean needsPrimary() {
    return this == PROXY || this == FAILOVER;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
