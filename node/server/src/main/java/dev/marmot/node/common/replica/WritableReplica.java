package dev.marmot.node.common.replica;

import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.WriterTerm;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** What the election of a primary and a handover need from a replica. Thread-safe. */
public interface WritableReplica extends Replica {
  /** The last term that it has applied. */
  WriterTerm term();

  /** The newest change set that it has applied of each node, if several can write. */
  default Map<Integer, LastApplied> applied() {
    return Map.of();
  }

  /** Sets who is woken by a new term; it must not block. */
  void onTerm(Runnable wake);

  /** The newest position that this node's order log has. */
  long newestPosition();

  /** Whether it has everything that was committed before this node started. */
  boolean hasCaughtUp();

  /** Whether an application may use it. */
  boolean isUsable();

  /** Whether it undoes writes that it may not send. */
  boolean isRollingBack();

  boolean needsSnapshot();

  /** Whether it cannot apply before there is a primary, so that its lag does not count. */
  boolean awaitsPrimary();

  /** What makes a primary give its lease up. */
  Optional<String> fault();

  /** What makes a primary hand over, and keeps a standby from taking over. */
  default Optional<String> shortage() {
    return Optional.empty();
  }

  /** What keeps a standby from becoming the primary for now. */
  Optional<String> delay();

  /** Why a standby could not apply its own term, also if it has been elected already. */
  Optional<String> stall();

  /** The message with which writes fail, also if an earlier process has set it. */
  Optional<String> refusal();

  /** Has the application's writes fail with a message, or with none succeed. */
  CompletionStage<?> refuseWrites(Optional<String> message);

  /**
   * Call before the application sees a request, and call the result once it has answered. That
   * completes with a position when all writes so far are on a majority, and fails if any was undone
   * meanwhile.
   */
  Supplier<CompletableFuture<Long>> begin();

  /** The same, and the result also fails if some of those writes cannot replicate. */
  default Supplier<CompletableFuture<Long>> beginWhole() {
    return begin();
  }

  /** Why a handover would lose data. */
  default Optional<String> handoverObstacle() {
    return Optional.empty();
  }

  /**
   * Completes when it has checked that the other nodes get all that its files hold.
   *
   * @param stopped whether the application has stopped, so that it checks only what is quick
   */
  default CompletableFuture<?> checkReplication(boolean stopped) {
    return CompletableFuture.allOf();
  }

  /** Call once writes are refused, before the last ones are sent. Blocks. */
  void prepareHandover();

  /** Completes when the next primary will have all of them. */
  CompletionStage<?> sendLastWrites();

  /** Completes when it has resolved its conflicts with the writes up to a position. */
  CompletionStage<?> merged(long position);

  /**
   * Runs a wait as a client's, so that the replica does not keep it waiting for the application.
   */
  void asClient(Runnable wait);

  /** See {@link WriteAccess#progress}. */
  default long progress() {
    return 0;
  }
}
