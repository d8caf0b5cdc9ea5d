package dev.marmot.node.control.handler;

import dev.marmot.node.control.ControlException;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/** The members of the cluster as operators name them. Immutable. */
record ClusterMembers(RaftNode raft) {
  private static final int PROBE_MILLIS = 2_000;

  /**
   * Finds one.
   *
   * @param what that cannot be done when it is none
   */
  NodeId member(int node, String what) {
    if (!isMember(node)) {
      throw none(what);
    }
    return new NodeId(node);
  }

  boolean isMember(int node) {
    return raft.members().stream().anyMatch(member -> member.id().value() == node);
  }

  /**
   * Whether a process has the member's port, and that is not another member. Calls cannot tell
   * this: they also fail if the node is frozen, overloaded or no longer trusted.
   */
  CompletionStage<Boolean> isRunning(NodeId node) {
    List<Member> all = raft.members();
    return CompletableFuture.supplyAsync(
        () ->
            all.stream()
                .filter(member -> member.id().equals(node))
                .filter(
                    member ->
                        all.stream().filter(it -> it.address().equals(member.address())).count()
                            == 1)
                .anyMatch(ClusterMembers::keepsConnection),
        probe -> JobThread.daemon("probe-" + node, probe).start());
  }

  /** A node waits for its caller's greeting. A proxy without a server closes the connection. */
  private static boolean keepsConnection(Member member) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(member.host(), member.port()), PROBE_MILLIS);
      socket.setSoTimeout(PROBE_MILLIS / 4);
      try {
        return socket.getInputStream().read() >= 0;
      } catch (SocketTimeoutException e) {
        return true;
      }
    } catch (IOException e) {
      return false; // that is what was asked
    }
  }

  ControlException none(String what) {
    return ClusterFaults.invalid(
        what
            + "it is not a member; members are "
            + raft.members().stream()
                .map(Member::id)
                .sorted()
                .map(NodeId::toString)
                .collect(Collectors.joining(", ")));
  }
}
