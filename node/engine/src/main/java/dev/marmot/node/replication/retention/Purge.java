package dev.marmot.node.replication.retention;

import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.Floors;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ChangeSource;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.ReplicaState;
import java.util.HashMap;
import java.util.Map;

/**
 * Tells the logs what this node does not need any more: the order log up to the durable position,
 * each shard up to just below its first chunk that is not settled there
 * (docs/internals/protocol.md#purge). Confined to the origin's thread.
 */
public final class Purge {
  private final OrderedLogs logs;
  private final ChangeSource store;
  private final ChunkIndex chunks;
  private final ProtocolRules rules;

  /** What the logs were told: their own floors follow much later. */
  private final Map<LogId, Long> told = new HashMap<>();

  public Purge(OrderedLogs logs, ChangeSource store, ChunkIndex chunks, ProtocolRules rules) {
    this.logs = logs;
    this.store = store;
    this.chunks = chunks;
    this.rules = rules;
  }

  /** One look at everything. */
  public void step() {
    ReplicaState file = store.state();
    if (chunks.held()) {
      return;
    }
    ReplicaState state = chunks.oldest(file); // a new mirror is known before its hold ends
    if (state.position() < 0) {
      return;
    }
    // The position may be ahead of the own copy, after an install.
    long applied = Math.min(state.position(), logs.committed(LogId.ORDER));
    Map<LogId, Long> floors = new HashMap<>(chunks.floors(state));
    if (behindOwnFloor(state)) {
      return; // looked at last: a copy that skipped before the floors were read is seen here
    }
    floors.put(LogId.ORDER, applied + 1);
    floors.entrySet().removeIf(floor -> floor.getValue() <= known(floor.getKey()));
    if (floors.isEmpty()) {
      return;
    }
    if (rules.keep(Rule.PURGE_BY_DURABLE_STATE)) {
      store.sync(); // so the state that was read before is durable
    }
    floors.forEach((log, index) -> logs.raiseFloor(log, new Floor(index, state.position())));
    told.putAll(floors);
  }

  /**
   * A higher floor with the position of now would say that the state below the old one is here: the
   * chunks that it needs are not, so nothing here looks unsettled.
   */
  private boolean behindOwnFloor(ReplicaState state) {
    return rules.keep(Rule.PURGE_NOT_BEFORE_OWN_FLOOR) && state.position() < Floors.needed(logs);
  }

  private long known(LogId log) {
    return Math.max(logs.floor(log).index(), told.getOrDefault(log, Floor.NONE.index()));
  }
}
