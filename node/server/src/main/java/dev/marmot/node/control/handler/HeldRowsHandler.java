package dev.marmot.node.control.handler;

import dev.marmot.node.common.calls.Limits;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.replication.Replicator;
import dev.marmot.proto.v1.HeldEntry;
import dev.marmot.proto.v1.HeldReply;
import dev.marmot.proto.v1.HeldRequest;
import dev.marmot.proto.v1.RetryReply;
import dev.marmot.proto.v1.RetryRequest;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** Shows the rows that this node holds, and tries them again. Thread-safe. */
final class HeldRowsHandler {
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);
  private static final int TABLES_NAMED = 5;

  private final SqliteReplicaStore store;
  private final Replicator replicator;

  HeldRowsHandler(SqliteReplicaStore store, Replicator replicator) {
    this.store = store;
    this.replicator = replicator;
  }

  HeldReply page(HeldRequest request) {
    int limit = Limits.page(request.getAfter(), request.getLimit());
    Charset charset = store.charset();
    HeldReply.Builder reply = HeldReply.newBuilder().setTotal(store.kept().counts().held());

    int[] bytes = {0};
    store
        .kept()
        .held(
            request.getAfter(),
            row -> {
              if (!ConflictsHandler.fits(request.getTable(), row.held().image().table())) {
                return true;
              }
              if (reply.getRowsCount() >= limit || bytes[0] >= ConflictsHandler.PAGE_BYTES) {
                reply.setMore(true);
                return false;
              }
              HeldEntry entry = entry(row.held(), row.sinceMillis(), new ColumnText(charset));
              reply.addRows(entry);
              bytes[0] += entry.getSerializedSize();
              return true;
            });
    return reply.build();
  }

  static HeldEntry entry(Held held, long sinceMillis, ColumnText text) {
    return HeldEntry.newBuilder()
        .setId(held.id())
        .setSinceMillis(sinceMillis)
        .setTable(held.image().table())
        .addAllKey(text.key(held.image()))
        .addAllValues(text.values(held.image()))
        .setOrigin(held.origin())
        .setReason(held.reason())
        .build();
  }

  /** What a ready node should still tell: {@code 2 rows are held: t (no such table); see ...}. */
  List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    store.dropped().ifPresent(warnings::add);
    long held = store.kept().counts().held();
    if (held > 0) {
      warnings.add(heldWarning(held));
    }

    return warnings;
  }

  private String heldWarning(long held) {
    List<String> reasons = new ArrayList<>();
    store
        .kept()
        .held(
            0,
            row -> {
              String reason = row.held().image().table() + ": " + row.held().reason();
              if (!reasons.contains(reason)) {
                reasons.add(reason);
              }
              return reasons.size() < TABLES_NAMED;
            });
    return "%d %s rejected: %s; see marmot held"
        .formatted(held, held == 1 ? "row is" : "rows are", String.join("; ", reasons));
  }

  CompletionStage<RetryReply> retry(RetryRequest request) {
    return replicator
        .retryHeld()
        .toCompletableFuture()
        .copy()
        .orTimeout(RETRY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .handle(
            (result, failure) -> {
              if (failure != null) {
                throw new ControlException(
                    Kind.TIMEOUT,
                    "cannot confirm that all rejected rows were retried within "
                        + RETRY_TIMEOUT.toSeconds()
                        + " s"
                        + replicator.error().map(error -> ": " + error).orElse("")
                        + "; see `marmot status`, try again",
                    failure);
              }
              return RetryReply.newBuilder()
                  .setSettled(result.settled())
                  .setHeld(result.held())
                  .build();
            });
  }
}
