package dev.marmot.directory;

import dev.marmot.raft.OrderedLogs;
import dev.marmot.raft.PeerMethod;
import java.util.List;

/** The node in which a {@link DirectoryReplica} runs. Thread-safe. */
public interface DirectoryHost {
  OrderedLogs logs();

  /** The other members that have a directory. */
  List<Integer> otherServers();

  PeerMethod.Callee to(int node);

  /** While it does, no file is repaired. */
  boolean applicationRuns();
}
