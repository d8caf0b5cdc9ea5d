package dev.marmot.node.control.handler;

import dev.marmot.proto.v1.NodeSummary;
import java.util.List;
import java.util.Optional;

/** The application that a node runs, and the proxy before it. Thread-safe. */
public interface Served {
  /** Adds their state, as far as the node has them. */
  void describe(NodeSummary.Builder summary);

  /** Why a node that replicates is not ready. */
  Optional<String> obstacle();

  /** What the status says about the application. */
  List<String> warnings();
}
