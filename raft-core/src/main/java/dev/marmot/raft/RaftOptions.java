package dev.marmot.raft;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * How a node takes part in its raft logs. Immutable.
 *
 * @param cluster cluster id; nodes of different clusters never talk Raft to each other
 * @param self this node
 * @param members with whom a log begins that is not on disk yet, this node included; afterwards the
 *     members on disk count, and these are only addresses
 * @param bindHost address on which to listen; may be a wildcard
 * @param directory where the raft logs live; created when missing
 * @param shards number of data shards when the cluster begins; afterwards the number on disk counts
 * @param handlers calls that this node answers, by method name; the names that the implementation
 *     takes itself are refused
 * @param retention what a log keeps for members that lag; it may change while the node runs
 * @param join whether a directory without logs waits to be added to a running cluster ({@link
 *     RaftNode#add}); the members are then only whom to call. A directory that was in use goes on
 * @param trust how nodes recognise each other
 * @param largeEntries whether entries may have 2 MiB, as in format 1. It costs each log that much
 *     memory, and must be set on all members if one log holds such an entry
 */
public record RaftOptions(
    String cluster,
    NodeId self,
    List<Member> members,
    String bindHost,
    int bindPort,
    Path directory,
    int shards,
    Map<String, PeerHandler> handlers,
    Supplier<Retention> retention,
    boolean join,
    Trust trust,
    boolean largeEntries) {
  public RaftOptions {
    members = List.copyOf(members);
    handlers = Map.copyOf(handlers);
  }

  public RaftOptions(
      String cluster,
      NodeId self,
      List<Member> members,
      String bindHost,
      int bindPort,
      Path directory,
      int shards,
      Map<String, PeerHandler> handlers) {
    this(
        cluster,
        self,
        members,
        bindHost,
        bindPort,
        directory,
        shards,
        handlers,
        () -> Retention.DEFAULT,
        false,
        Trust.NONE,
        false);
  }

  /** The same with further calls to answer, and another way to recognise nodes. */
  public RaftOptions serving(Map<String, PeerHandler> more, Trust other) {
    Map<String, PeerHandler> all = new HashMap<>(handlers);
    all.putAll(more);
    return new RaftOptions(
        cluster,
        self,
        members,
        bindHost,
        bindPort,
        directory,
        shards,
        all,
        retention,
        join,
        other,
        largeEntries);
  }

  /** Who this node is to the others. */
  public PeerIdentity identity() {
    return new PeerIdentity(cluster, self, trust);
  }
}
