package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.EntryParser;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.Record;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.WriteYieldedException;
import dev.marmot.sqlite.machine.ReplicaStore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Keeps the applier's transactions out of the application's, as long as no change of another node
 * is waiting to be applied. Those are paced by {@link Rhythm} alone. Confined to the applier
 * thread.
 */
public final class OwnWrites {
  /** Another node or an operator waits for a fence, and gives up after 30 s. */
  private static final long FENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final int self;
  private final OrderedLogs logs;
  private final ReplicaStore store;
  private final Applier applier;
  private final BooleanSupplier requested;
  private boolean running;
  private boolean migrating;
  private long scanned = -1;
  private long newestForeign = -1;
  private long newestFence = -1;
  private long fenceSeenNanos;

  /**
   * @param requested whether other work is waiting for the applier thread
   */
  public OwnWrites(
      int self, OrderedLogs logs, ReplicaStore store, Applier applier, BooleanSupplier requested) {
    this.self = self;
    this.logs = logs;
    this.store = store;
    this.applier = applier;
    this.requested = requested;
  }

  /** Runs a step of the applier; returns its result, or true if it has to be repeated. */
  public boolean step(BooleanSupplier step) {
    running = true;
    boolean yielded = false;
    try {
      return step.getAsBoolean();
    } catch (WriteYieldedException e) {
      yielded = true;
      return true;
    } finally {
      running = false;
      migrating = false;
      store.outlook().endTurn(yielded);
    }
  }

  /**
   * Reserves keys if they are due. Waits only until the application's next commit, which may take
   * more of them.
   *
   * @param pause returns when it is this node's turn to take the write lock
   */
  public void reserveKeys(Runnable pause) {
    Runnable writing =
        () -> {
          long commits = store.outlook().otherCommits();
          pause.run();
          store
              .outlook()
              .awaitTurn(false, () -> store.outlook().otherCommits() != commits || isUrgent());
        };
    var unused =
        step(
            () -> {
              store.reserveKeys(writing);
              return true;
            });
  }

  /** The present step applies a schema change. */
  public void migrating() {
    migrating = true;
  }

  /**
   * A transaction is about to begin. Does nothing outside a {@link #step}.
   *
   * @param confirm runs before its commit, and may have it repeated
   */
  public void awaitTurn(Runnable confirm) {
    if (running && !migrating) {
      store.outlook().checkBeforeCommit(confirm);
    }
    if (running && !isUrgent()) {
      store.outlook().awaitTurn(migrating, this::isUrgent);
    }
  }

  private boolean isUrgent() {
    long applied = applier.state().position();
    scanned = Math.max(scanned, applied);
    while (newestForeign <= applied && scanned < logs.committed(LogId.ORDER)) {
      OrderedLogs.Read read = logs.read(LogId.ORDER, scanned + 1);
      if (read instanceof OrderedLogs.Unavailable) {
        return true; // it may be another node's
      }
      scanned++;
      if (read instanceof OrderedLogs.Entry found) {
        EntryParser.orderLogEntry(scanned, found.bytes()).stream()
            .flatMap(entry -> entry.getItemsList().stream())
            .forEach(item -> note(item, applied));
      }
    }
    return newestForeign > applied
        || (newestFence > applied && System.nanoTime() - fenceSeenNanos > FENCE_NANOS)
        || requested.getAsBoolean();
  }

  private void note(OrderItem item, long applied) {
    Record record = item.getRecord();
    if (record.hasFence()) {
      fenceSeenNanos = newestFence > applied ? fenceSeenNanos : System.nanoTime();
      newestFence = scanned;
    }
    boolean changes =
        record.getChunks() > 0 || !record.getInlineRows().isEmpty() || record.getSchemaCount() > 0;
    if (item.hasTerm() || (changes && record.getId().getOrigin() != self)) {
      newestForeign = scanned;
    }
  }
}
