package dev.marmot.node.control.handler;

import dev.marmot.node.common.calls.Limits;
import dev.marmot.node.config.NodeConfig.SchemaMode;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.replication.Replicator;
import dev.marmot.node.replication.SchemaHold.Waiting;
import dev.marmot.proto.v1.ApplySchemaReply;
import dev.marmot.proto.v1.ApplySchemaRequest;
import dev.marmot.proto.v1.MissingObject;
import dev.marmot.proto.v1.OrderedSchemaChange;
import dev.marmot.proto.v1.SchemaChangesReply;
import dev.marmot.proto.v1.SchemaChangesRequest;
import dev.marmot.proto.v1.SchemaStatus;
import dev.marmot.raft.Failures;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.file.ddl.state.MissingObjects.Missing;
import dev.marmot.sqlite.file.ddl.state.SchemaHistory.Made;
import dev.marmot.sqlite.machine.store.SchemaView;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;

/** Shows what becomes of the schema, and makes what waits. Immutable. */
record SchemaHandler(SchemaMode mode, SqliteReplicaStore store, Replicator replicator) {
  private static final Duration APPLIED_WITHIN = Duration.ofSeconds(30);

  SchemaStatus status() {
    SchemaView schema = store.schema();
    return SchemaStatus.newBuilder()
        .setMode(mode.name().toLowerCase(Locale.ROOT))
        .setMade(schema.made())
        .setPending(schema.pending().size())
        .setMissing(schema.missing().size())
        .setWaiting(replicator.hold().waiting().map(Waiting::what).orElse(""))
        .setChangingMillis(schema.changingFor().toMillis())
        .setUncertain(store.schema().uncertain().size())
        .setConverting(schema.converting())
        .build();
  }

  SchemaChangesReply page(SchemaChangesRequest request) {
    SchemaView schema = store.schema();
    List<Made> made = schema.history(Limits.page(0, request.getLimit()));
    SchemaChangesReply.Builder reply =
        SchemaChangesReply.newBuilder().setStatus(status()).addAllPending(schema.pending());
    waiting().forEach(reply::addWaiting);
    schema.missing().forEach(object -> reply.addMissing(missing(object)));
    made.forEach(change -> reply.addChanges(made(change)));
    if (!made.isEmpty()) {
      Charset charset = store.charset();
      schema
          .conflicts(made.get(0).position())
          .forEach(c -> reply.addConflicts(ConflictsHandler.entry(c, new ColumnText(charset))));
    }
    return reply.build();
  }

  private List<OrderedSchemaChange> waiting() {
    List<OrderedSchema> changes = replicator.waitingSchema();
    List<String> words = store.schema().describe(changes);
    return IntStream.range(0, changes.size())
        .filter(i -> !words.get(i).isEmpty())
        .mapToObj(
            i ->
                OrderedSchemaChange.newBuilder()
                    .setPosition(changes.get(i).position())
                    .setOrigin(changes.get(i).origin())
                    .setChange(words.get(i))
                    .build())
        .toList();
  }

  private static MissingObject missing(Missing object) {
    return MissingObject.newBuilder()
        .setType(object.type())
        .setName(object.name())
        .setReason(object.reason())
        .setSinceMillis(object.sinceMillis())
        .build();
  }

  private static OrderedSchemaChange made(Made change) {
    return OrderedSchemaChange.newBuilder()
        .setPosition(change.position())
        .setOrigin(change.origin())
        .setTimeMillis(change.timeMillis())
        .setChange(change.change())
        .build();
  }

  CompletionStage<ApplySchemaReply> apply(ApplySchemaRequest request) {

    return replicator
        .followSchema()
        .thenCompose(position -> replicator.between(() -> store.schema().complete(position)))
        .toCompletableFuture()
        .copy()
        .orTimeout(APPLIED_WITHIN.toMillis(), TimeUnit.MILLISECONDS)
        .handle(
            (done, failure) -> {
              if (failure != null) {
                throw failed(Failures.root(failure));
              }
              return ApplySchemaReply.newBuilder()
                  .setPosition(replicator.state().position())
                  .setMissing(store.schema().missing().size())
                  .build();
            });
  }

  private ControlException failed(Throwable cause) {
    String reason =
        cause instanceof TimeoutException
            ? replicator
                .error()
                .orElse("it is still running after %d s".formatted(APPLIED_WITHIN.toSeconds()))
            : String.valueOf(cause.getMessage());
    return new ControlException(
        Kind.UNKNOWN_OUTCOME,
        "cannot confirm that all schema changes are applied: " + reason + "; see `marmot status`",
        cause);
  }
}
