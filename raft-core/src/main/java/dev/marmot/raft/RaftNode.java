package dev.marmot.raft;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** This node's part in all raft logs: life cycle, leadership, calls to other nodes. Thread-safe. */
public interface RaftNode extends OrderedLogs, AutoCloseable {
  /**
   * Binds the port for calls between nodes, without opening a log: for a node that has to find out
   * first whether it may take part. Until {@link #start}, it knows the members of the options.
   *
   * @throws IOException when the port cannot be used; the message says why
   */
  void listen() throws IOException;

  /**
   * Opens the logs on disk, binds the port and takes part. Entries that are already committed in
   * the own copy are handed to the listener again, from the floor of each log.
   *
   * @throws IOException when the directory or the port cannot be used; the message says which and
   *     why
   */
  default void start() throws IOException {
    start(Set.of());
  }

  /**
   * The same, in a cluster with witnesses: voting members that have logs and no database.
   *
   * @param witnesses the founders that are witnesses, for logs that begin now; and this node, if it
   *     is one. A witness leads a log only until another voter can
   */
  void start(Set<NodeId> witnesses) throws IOException;

  /** The order log first, then the shards; empty before the start. */
  List<LogStatus> status();

  /** How large this node's copy of one of those logs is on the disk, which it asks. */
  long bytes(LogId log);

  /** How many entries of that log were handed to the listener in the last minute. */
  default long recentEntries(LogId log) {
    return 0;
  }

  /** Why this node has closed its logs until the disk has room again; empty while they are open. */
  default Optional<String> shortage() {
    return Optional.empty();
  }

  /**
   * Why this node cannot replicate although another server can: its disk hangs, or it is cut off
   * from a leader. Empty otherwise.
   */
  default Optional<String> handicap() {
    return Optional.empty();
  }

  /** Present if this node has applied entries that its leader lacks; says what to do. */
  default Optional<String> divergence() {
    return Optional.empty();
  }

  /** Present while this node's disk completes no synced write. */
  default Optional<String> diskFault() {
    return Optional.empty();
  }

  /** Present while that disk is much slower than another server's. */
  default Optional<String> diskWarning() {
    return Optional.empty();
  }

  /** This node should lead the order log, if it is near and the operator has chosen no other. */
  default void preferLeader(Optional<NodeId> node) {}

  /**
   * Everybody in the cluster, as this node's copy of the order log knows; before that, everybody in
   * the options.
   */
  List<Member> members();

  /** The members without a database, also those that are down; empty before the start. */
  default Set<NodeId> witnesses() {
    return Set.of();
  }

  /** The members with a database. */
  default List<Member> servers() {
    Set<NodeId> witnesses = witnesses();
    return members().stream().filter(member -> !witnesses.contains(member.id())).toList();
  }

  /** The members that do not vote in the order log. */
  default Set<NodeId> nonVoters() {
    return status().stream().findFirst().map(LogStatus::listeners).orElse(Set.of());
  }

  /** The name of this life of this node among the members of the logs; empty when not running. */
  String name();

  /** The name of the life of a node that is a member of the order log; empty when none is. */
  Optional<String> name(NodeId node);

  /**
   * Makes a running node that waits to join ({@link RaftOptions#join}) a member of all logs, one
   * after the other. May be asked of any member, and again after it broke off; the same node under
   * the same id that comes back without its directory, or at another address, replaces its former
   * self. Takes as long as the new node needs to catch up.
   *
   * @param voting whether its copies count for commits; otherwise it only listens. A witness always
   *     votes, and a life that is a member already keeps its role
   * @return completes when it is a member of all logs; exceptionally with a message that says where
   *     it stopped
   */
  CompletionStage<Void> add(Member member, boolean voting);

  /**
   * Takes a node, up or not, out of all logs. May be asked of any member, and again after it broke
   * off. The node, when it is up, fails with a {@link RemovedException}.
   *
   * @param force also when too few of those that remain are up to decide anything
   * @return completes when it is gone; exceptionally with a message that says why not
   */
  CompletionStage<Void> remove(NodeId node, boolean force);

  /** Fails as {@link #remove} would because of the members that are up; changes nothing. */
  default CompletionStage<Void> checkRemoval(NodeId node, boolean force) {
    return CompletableFuture.completedFuture(null);
  }

  /**
   * Makes a member vote in all logs, or in none. May be asked of any member, and again after it
   * broke off.
   *
   * @return fails if the new voters would lack a running majority, or a member with a database
   */
  CompletionStage<Void> setVoting(NodeId node, boolean voting);

  /**
   * Hands leadership of a log to another node, wherever the leader is. It stays there until that
   * node fails, or {@link #rebalance}. Completes when the new leader is known; exceptionally with a
   * message that says why not.
   */
  CompletionStage<Void> transferLeadership(LogId log, NodeId to);

  /**
   * Moves all leaders off a node, which is up, and keeps them off until {@link #rebalance}, or
   * until that node starts again.
   *
   * @return completes when it leads nothing; exceptionally with a message that says what it leads
   */
  CompletionStage<Void> drain(NodeId node);

  /** Whether this node is drained. */
  default boolean isDrained() {
    return false;
  }

  /**
   * Spreads leaders evenly again: moves by hand count no more, and no node is drained any more.
   *
   * @return completes when all members that are up have been told; the moves follow
   */
  CompletionStage<Void> rebalance();

  /**
   * Changes how many data shards get new entries ({@link #shards}), on all members, which must be
   * up. New logs are created everywhere first. Logs of retired shards stay, empty in the end, and
   * are used again when the number grows. May be asked again after it broke off.
   *
   * @return completes when all members use that number; exceptionally with a message that says why
   *     not
   */
  CompletionStage<Void> setShards(int shards);

  /**
   * The logs that this node may not lead; none, until said otherwise, also before {@link #start}.
   * It gives them up within a moment and is not elected; it still votes.
   */
  void mayNotLead(Set<LogId> logs);

  /**
   * Calls a method of another node over the raft port (of this node itself: directly). Fails after
   * the timeout, with the reason in the message.
   */
  CompletionStage<ByteString> call(
      NodeId node, String method, ByteString request, Duration timeout);

  /** A node, to be called. */
  default PeerMethod.Callee to(NodeId node) {
    return (method, request, timeout) -> call(node, method, request, timeout);
  }

  /** Stops taking part. What is committed is on disk. Idempotent. */
  @Override
  void close();

  /**
   * Exchanges with whoever is at an address where the members are now, if nodes prove who they are.
   * Never blocks.
   */
  void meet(String host, int port);
}
