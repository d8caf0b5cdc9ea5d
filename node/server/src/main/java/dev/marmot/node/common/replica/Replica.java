package dev.marmot.node.common.replica;

import dev.marmot.proto.v1.KnownLife;
import dev.marmot.raft.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * This node's copy of the replicated data, as the other nodes and the operator see it. Thread-safe.
 */
public interface Replica {
  /** The index of the order log that it has applied; -1 at first. */
  long position();

  /** The same as it is stored, which the Raft logs are compacted by. */
  long storedPosition();

  /** Completes when it has reached a position. The caller sets the time limit. */
  CompletableFuture<Long> reached(long position);

  /** Completes with a position once this node's writes so far are in the order log. */
  CompletionStage<Long> flush();

  /** The same, and these nodes have the writes that went to the conflict log instead. */
  default CompletionStage<Long> flush(List<NodeId> receivers, Duration timeout) {
    return flush();
  }

  /** Completes when the writes that no trigger has seen are found, as far as that is quick. */
  default CompletionStage<?> findMissedWrites() {
    return CompletableFuture.completedFuture(true);
  }

  /** Its rows and tables that are not excluded and do not replicate, each with its remedy. */
  default CompletionStage<List<String>> behind() {
    return CompletableFuture.completedFuture(List.of());
  }

  /** The nodes that may never return. */
  Set<Integer> removed();

  /** Whether the order log shows that a node has been a member. */
  boolean hasTakenPart(int node);

  /** What the order log says about the earlier starts of a node. */
  KnownLife.Builder known(int node);
}
