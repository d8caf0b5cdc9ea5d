package dev.marmot.node.start;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.proto.v1.FirstContent;
import java.util.HashMap;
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

  synchronized void hear(FirstContent theirs) {
    int node = theirs.getIdentity().getNodeId();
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
}
