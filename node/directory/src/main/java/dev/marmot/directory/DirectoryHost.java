package dev.marmot.directory;

import dev.marmot.raft.OrderedLogs;
import dev.marmot.raft.PeerMethod;
import java.util.List;
import java.util.Set;

/** The node in which a {@link DirectoryReplica} runs. Thread-safe. */
public interface DirectoryHost {
  OrderedLogs logs();

  /** The other members that have a directory. */
  List<Integer> otherServers();

  /** Whether these nodes are a majority of the voters. */
  boolean isMajority(List<Integer> nodes);

  /** Whether the cluster's format has staged blocks, and this node has no snapshot store. */
  boolean allowsStaging();

  PeerMethod.Callee to(int node);

  /** While it does, no file is repaired. */
  boolean applicationRuns();

  /**
   * Stops the application's processes as far as it can, and returns what resumes them. Cuts do not
   * rely on its success.
   */
  Runnable pauseApplication();

  /** The paths that the application can write without an event, as through mmap. */
  Set<String> mappedPaths();

  /** Called before the primary reads a path, so that a simulation can write at that moment. */
  default void beforeRead() {}

  /** Whether its options and its vote let this node be the primary. */
  boolean isEligible();
}
