package dev.marmot.node.control.handler;

import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.proto.v1.StatusReply;
import java.util.List;

/** What a witness, or a node with a directory, has besides its Raft logs. Thread-safe. */
public interface MemberData {
  /** What the log says when the node is first ready. */
  String readyMessage();

  /** The index of the order log at which the node stands. */
  long position();

  /** The size of the Raft logs on the disk. */
  long raftBytes();

  /** Why the node is not ready. */
  List<String> obstacles();

  List<String> warnings();

  /** Adds what the other nodes are told. */
  default void describe(NodeSummary.Builder summary) {}

  /** Adds what the operator is told. */
  default void describe(StatusReply.Builder status) {}
}
