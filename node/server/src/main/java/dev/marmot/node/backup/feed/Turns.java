package dev.marmot.node.backup.feed;

import dev.marmot.proto.v1.SinkTurn;
import dev.marmot.proto.v1.TurnsRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * How the leader of the order log deals out the sinks: each stays with its node as long as that
 * asks for it. Nothing is lost if two nodes feed one sink for a moment, so this needs no log
 * (docs/internals/backups.md#the-feed). Confined to its caller's lock.
 */
final class Turns {
  /** A node that was not heard for so long has stopped feeding. */
  static final Duration LEASE = Duration.ofSeconds(4);

  private final Map<Integer, Long> heard = new HashMap<>();
  private final Map<String, SinkTurn> turns = new TreeMap<>();
  private long term = -1;
  private long sinceNanos;

  /**
   * Answers a node.
   *
   * @param leading term in which this node leads
   * @param members how many nodes there are
   */
  List<SinkTurn> deal(TurnsRequest request, long leading, int members, long nanos) {
    if (leading != term) {
      term = leading;
      sinceNanos = nanos;
      heard.clear();
      turns.clear();
    }
    int node = request.getNode();
    heard.put(node, nanos);
    turns
        .values()
        .removeIf(
            turn ->
                turn.getNode() == node
                    || nanos - heard.getOrDefault(turn.getNode(), sinceNanos) > LEASE.toNanos());
    request.getFeedingList().stream()
        .filter(turn -> request.getAbleList().contains(turn.getName()))
        .forEach(turn -> turns.putIfAbsent(turn.getName(), turn));
    if (knowsAll(members, nanos)) {
      request
          .getAbleList()
          .forEach(
              name ->
                  turns.putIfAbsent(
                      name, SinkTurn.newBuilder().setName(name).setNode(node).build()));
    }
    return List.copyOf(turns.values());
  }

  /** Whether everybody was heard who may still feed by a former leader's word. */
  boolean knowsAll(int members, long nanos) {
    return heard.size() >= members || nanos - sinceNanos > LEASE.toNanos();
  }
}
