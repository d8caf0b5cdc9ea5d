package dev.marmot.node.control.database;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.replication.Replicator;
import dev.marmot.sqlite.file.db.WaitingClients;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/** Confirms that the next primary will have what the application has committed. Thread-safe. */
final class Confirmations {
  private final Replicator replicator;
  private final SqliteReplicaStore store;
  private final WaitingClients clients;
  private final SharedFlush shared;
  private volatile Supplier<Optional<CompletableFuture<?>>> comparison = Optional::empty;

  Confirmations(
      Replicator replicator,
      SqliteReplicaStore store,
      WaitingClients clients,
      LongFunction<CompletableFuture<Long>> shareConflicts) {
    this.replicator = replicator;
    this.store = store;
    this.clients = clients;
    this.shared =
        new SharedFlush(
            store::stamp,
            receipt -> replicator.order(receipt).thenCompose(shareConflicts::apply),
            () -> replicator.state().position());
    var unused = store.readUnsupported(); // what the first request begins with
  }

  void await(Supplier<Optional<CompletableFuture<?>>> leftOutRows) {
    comparison = leftOutRows;
  }

  /** Runs a wait as a client's, so that a series of migrations cannot hold it up for long. */
  void asClient(Runnable wait) {
    clients.add();
    try {
      wait.run();
    } finally {
      clients.remove(false);
    }
  }

  /**
   * Completes when the file has applied the order log up to a position, and then the commits that
   * had not seen all of that.
   */
  CompletableFuture<Long> merged(long position) {
    return replicator
        .reached(Math.max(position, replicator.newestPosition()))
        .thenCompose(reached -> replicator.flush());
  }

  /** For the commits from now on. */
  Supplier<CompletableFuture<Long>> begin() {
    BooleanSupplier receipt = replicator.receipt();

    return () -> {
      clients.add();
      CompletableFuture<Long> confirmed = flush(receipt);

      var unused = confirmed.whenComplete((position, failure) -> clients.remove(failure == null));
      return confirmed;
    };
  }

  /** The same, and fails if some of those commits stay on this node. */
  Supplier<CompletableFuture<Long>> beginWhole() {
    Supplier<CompletableFuture<Long>> confirm = begin();
    Map<String, Long> keyless = store.writesWithoutKey();
    Map<String, Long> unsupported = store.lastUnsupported();
    return () ->
        confirm.get().thenCompose(position -> unlessBehind(keyless, unsupported, position));
  }

  /** That reads the file, which the thread that ends a flush must not wait for. */
  private CompletableFuture<Long> unlessBehind(
      Map<String, Long> keyless, Map<String, Long> unsupported, long position) {
    if (!store.hasUnsupported() && keyless.equals(store.writesWithoutKey())) {
      return CompletableFuture.completedFuture(position);
    }
    return CompletableFuture.supplyAsync(
        () -> {
          checkKeys(keyless);
          checkUnsupported(unsupported);
          return position;
        },
        Thread::startVirtualThread);
  }

  private void checkUnsupported(Map<String, Long> before) {
    Map<String, Long> now = store.readUnsupported();
    for (String table : store.schema().unreplicated()) {
      if (!Objects.equals(before.get(table), now.get(table))) {
        throw new ControlException(
            Kind.FAILED,
            "cannot replicate a write to table %s; `marmot status` says why: correct the table, or exclude it"
                .formatted(table));
      }
    }
  }

  private CompletableFuture<Long> flush(BooleanSupplier receipt) {
    return shared
        .order(receipt)
        .thenCompose(
            position ->
                comparison
                    .get()
                    .map(compared -> compared.thenCompose(done -> flush(receipt)))
                    .orElseGet(() -> CompletableFuture.completedFuture(position)));
  }

  /** A trigger or a later statement may have given the row its key. */
  private void checkKeys(Map<String, Long> before) {
    store
        .writesWithoutKey()
        .forEach(
            (table, seq) -> {
              if (!seq.equals(before.get(table)) && store.schema().unreplicated().contains(table)) {
                throw new ControlException(
                    Kind.FAILED,
                    "cannot replicate a row of table %s: its primary key is NULL or above 1 MiB; give it another key, or delete it"
                        .formatted(table));
              }
            });
  }
}
