package dev.marmot.raft.ratis;

import dev.marmot.proto.v1.AliveReply;
import dev.marmot.raft.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What one round of calls says about the links between the voters. Immutable.
 *
 * @param replies of the other voters that have answered
 * @param stalled whether this node's disk does not answer
 * @param syncMillis what that disk has lately taken for a synced write
 */
record LinkView(NodeId self, Map<NodeId, AliveReply> replies, boolean stalled, int syncMillis) {
  // A disk is slow beyond so many milliseconds, if it takes so many times as long as another one.
  private static final int SLOW_MILLIS = 200;
  private static final long SLOW_FACTOR = 10;

  LinkView {
    replies = Map.copyOf(replies);
  }

  /** The voters that this node can call, and that can call it. */
  private List<NodeId> linked() {
    return replies.entrySet().stream()
        .filter(it -> it.getValue().getReachesList().contains(self.value()))
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  /** Whether another server has a much faster disk. Each commit waits for that of its leader. */
  boolean isSlow() {
    return syncMillis > SLOW_MILLIS
        && replies.values().stream()
            .filter(it -> it.hasSyncMillis() && it.getLinks() > 0 && it.getMayLead())
            .anyMatch(it -> syncMillis > SLOW_FACTOR * it.getSyncMillis());
  }

  /** How many voters this node could serve as a leader, besides itself. */
  int links() {
    return stalled || isSlow() ? 0 : linked().size();
  }

  /**
   * The voter that could serve the most others, if these are more; a server if one can. It need not
   * be able to call this node.
   */
  Optional<NodeId> better() {
    return replies.entrySet().stream()
        .filter(it -> it.getValue().getLinks() > links())
        .filter(it -> it.getValue().getMayLead() || it.getValue().getWitness())
        .min(
            Comparator.comparingInt((Map.Entry<NodeId, AliveReply> it) -> -it.getValue().getLinks())
                .thenComparing(it -> it.getValue().getWitness())
                .thenComparing(Map.Entry::getKey))
        .map(Map.Entry::getKey);
  }

  /** Whether other voters are linked, and none is to this one. */
  boolean isLeftOut() {
    return linked().isEmpty() && replies.values().stream().anyMatch(it -> it.getLinks() > 0);
  }

  /** Whether this node can send its proposals there. */
  boolean canCall(NodeId node) {
    return node.equals(self) || replies.containsKey(node);
  }

  /** Whether another server has a working disk and knows the leaders of all logs. */
  boolean anotherServerWorks() {
    return replies.values().stream()
        .anyMatch(it -> it.getKnowsLeaders() && it.getLinks() > 0 && !it.getWitness());
  }
}
