package dev.marmot.node.cluster.start;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.proto.v1.FirstContent;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What the other nodes said at the first start. Thread-safe.
 *
 * <p>When a node is new, or has another file than before, everybody else has to speak again: the
 * nodes may have agreed with its former file since they spoke, and then it must not begin.
 */
final class FirstAnswers {
  @GuardedBy("this")
  private final Map<Integer, FirstContent> said = new HashMap<>();

  @GuardedBy("this")
  private final Map<Integer, Long> files = new HashMap<>();

  @GuardedBy("this")
  private final Map<Integer, Long> heardNanos = new HashMap<>();

  synchronized void hear(FirstContent theirs) {
    int node = theirs.getIdentity().getNodeId();
    FirstContent newest = said.get(node);
    if (newest != null && isOvertaken(theirs, newest)) {
      return;
    }
    heardNanos.put(node, System.nanoTime());
    Long before = files.put(node, theirs.getIdentity().getFile());
    if (before == null || before != theirs.getIdentity().getFile()) {
      said.clear();
    }
    said.put(node, theirs);
  }

  /** What counts now, with what this node says itself. */
  synchronized Map<Integer, FirstContent> with(FirstContent own) {
    Map<Integer, FirstContent> all = new HashMap<>(said);
    all.put(own.getIdentity().getNodeId(), own);
    return all;
  }

  private static boolean isOvertaken(FirstContent theirs, FirstContent newest) {
    return theirs.getIdentity().equals(newest.getIdentity())
        && theirs.getRevision() < newest.getRevision();
  }

  /** The nodes that have spoken, but not within this time. */
  synchronized List<Integer> silentFor(Duration time) {
    long now = System.nanoTime();
    return heardNanos.entrySet().stream()
        .filter(one -> now - one.getValue() > time.toNanos())
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }
}
