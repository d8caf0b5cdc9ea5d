package dev.marmot.node.failover.primary;

import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the node that sends nearly all change sets, since it saves a network hop if it leads the
 * order log. Every node counts for itself. Confined to one thread.
 *
 * <p>A node must dominate two periods in a row, and is dropped after one without. So a new leader,
 * whose periods begin at other times, never still prefers the former writer.
 */
final class SoleWriter {
  private static final long PERIOD_MILLIS = Duration.ofSeconds(5).toMillis();
  private static final long PERIOD_CHANGE_SETS = 100;
  private static final double SHARE = 0.9;

  /** No other node is chosen for so long, so that writers who take turns move no leader. */
  private static final long KEEP_MILLIS = Duration.ofMinutes(5).toMillis();

  private Map<Integer, LastApplied> atStart = Map.of();
  private long began;
  private Optional<NodeId> dominant = Optional.empty();
  private Optional<NodeId> chosen = Optional.empty();
  private long chosenAt;

  /**
   * @param now in milliseconds
   * @param applied the newest applied change set of each node
   */
  Optional<NodeId> look(long now, Map<Integer, LastApplied> applied) {
    long all = applied.entrySet().stream().mapToLong(this::sentSinceStart).sum();
    if (atStart.isEmpty()) {
      begin(now, applied);
    } else if (now - began >= PERIOD_MILLIS && all >= PERIOD_CHANGE_SETS) {
      Optional<NodeId> before = dominant;
      dominant =
          applied.entrySet().stream()
              .filter(it -> sentSinceStart(it) >= SHARE * all)
              .findAny()
              .map(it -> new NodeId(it.getKey()));
      boolean free = chosen.isEmpty() || now - chosenAt >= KEEP_MILLIS;
      if (free && dominant.isPresent() && dominant.equals(before) && !dominant.equals(chosen)) {
        chosen = dominant;
        chosenAt = now;
      }
      begin(now, applied);
    }
    return chosen.filter(_ -> chosen.equals(dominant));
  }

  private void begin(long now, Map<Integer, LastApplied> applied) {
    began = now;
    atStart = applied;
  }

  /** Each epoch numbers its change sets anew. */
  private long sentSinceStart(Map.Entry<Integer, LastApplied> node) {
    LastApplied newest = node.getValue();
    LastApplied first = atStart.getOrDefault(node.getKey(), LastApplied.NONE);
    return newest.number() - (newest.epoch() == first.epoch() ? first.number() : 0);
  }
}
