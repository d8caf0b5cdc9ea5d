package dev.marmot.node.cluster.peer;

import dev.marmot.proto.v1.OldestBase;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.machine.store.StoreFacts;

/** A lower bound for the base of this node's change sets that are not ordered yet. Thread-safe. */
final class OwnBase {
  private final SqliteReplicaStore store;
  private long base = -1;

  // A change set that covers more than sampledSeq is captured at sampledPosition or later.
  private long sampledPosition = -1;
  private long sampledSeq;

  OwnBase(SqliteReplicaStore store) {
    this.store = store;
  }

  /** The bound advances once all changes that existed at an earlier call are ordered. */
  synchronized OldestBase get() {
    ReplicaState state = store.state();
    if (state.newestOwnSeq() >= sampledSeq) {
      base = sampledPosition;
      StoreFacts facts = store.facts();
      sampledPosition = facts.position();
      sampledSeq = facts.newestSeq();
    }
    return OldestBase.newBuilder().setPosition(state.position()).setBase(base).build();
  }
}
