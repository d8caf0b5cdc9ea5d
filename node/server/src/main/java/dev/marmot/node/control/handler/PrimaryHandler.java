package dev.marmot.node.control.handler;

import dev.marmot.node.common.calls.CallHandlers;
import dev.marmot.node.failover.primary.WriteAccess.View;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.node.replication.apply.Fencing;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.PrimaryReply;
import dev.marmot.proto.v1.PrimaryRequest;
import dev.marmot.proto.v1.SetWritersRequest;
import dev.marmot.proto.v1.WriterChoice;
import dev.marmot.raft.LogId;
import dev.marmot.sqlite.RolledBack;
import dev.marmot.sqlite.WriterTerm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Shows and changes which nodes may write. Immutable. */
record PrimaryHandler(NodeParts node) {
  /** For so long a rollback is a warning in the status. */
  private static final Duration ANNOUNCED = Duration.ofHours(24);

  PrimaryReply.Builder status() {
    return PrimaryCalls.describe(node.primaries().view())
        .setStandbyWrites(
            node.replicator().state().writers().standbyWrites() ? "replicate" : "refuse")
        .setRolledBackRows(node.replicator().fencing().map(Fencing::rows).orElse(0L));
  }

  PrimaryCalls calls() {
    return new PrimaryCalls(node.raft(), node.primaries(), this::status);
  }

  CompletionStage<PrimaryReply> set(SetWritersRequest request) {
    boolean one = isSecond("writers", request.getWriters(), "all", "primary");
    boolean standbys =
        !request.getStandbyWrites().isEmpty()
            && isSecond("standby-writes", request.getStandbyWrites(), "refuse", "replicate");
    WriterChoice choice =
        WriterChoice.newBuilder()
            .setOnePrimary(one)
            .setStandbyWrites(one && standbys)
            .setForce(request.getForce())
            .build();
    return node.primaries()
        .choose(choice)
        .thenApply(warnings -> status().addAllWarnings(warnings).build());
  }

  private static boolean isSecond(String field, String given, String first, String second) {
    String word = given.strip().toLowerCase(Locale.ROOT);
    if (!word.equals(first) && !word.equals(second)) {
      throw ClusterFaults.invalid(
          "%s: must be %s or %s (got %s)".formatted(field, first, second, given));
    }
    return word.equals(second);
  }

  CompletionStage<PrimaryReply> keepUnsent(PrimaryRequest request) {
    Fencing fencing =
        node.replicator()
            .fencing()
            .filter(Fencing::isDue)
            .orElseThrow(
                () ->
                    ClusterFaults.invalid(
                        "cannot keep unsent commits: this node waits for no rollback; see `marmot status`"));
    return node.primaries()
        .candidates()
        .thenCompose(
            all -> {
              if (all.values().stream()
                  .anyMatch(one -> one.getObstacle().isEmpty() || one.getServing())) {
                throw ClusterFaults.invalid(
                    "cannot keep unsent commits: another node can give the snapshot; wait for it, then see `marmot conflicts`");
              }
              return node.replicator()
                  .between(() -> fencing.waive(node.store(), node.raft().committed(LogId.ORDER)));
            })
        .thenApply(done -> status().build());
  }

  /** Why this node is not ready, as far as that concerns the primary. */
  static Optional<String> obstacle(NodeParts node) {
    return node.replicator()
        .fencing()
        .filter(Fencing::isDue)
        .map(
            due ->
                "has commits that it may not send, and rolls them back with a snapshot; if no other node with a database will return, run `marmot primary keep-unsent`")
        .or(() -> deposed(node))
        .or(node.primaries()::awaitsFirst);
  }

  /** Until it has applied its successor's term, it cannot know whether it has to roll back. */
  private static Optional<String> deposed(NodeParts node) {
    WriterTerm applied = node.replicator().state().writers();
    View view = node.primaries().view();
    return applied.primary() == node.config().self().value()
            && view.role() == WriterRole.STANDBY
            && view.term() > applied.number()
        ? Optional.of("was the primary, and has not applied term %d yet".formatted(view.term()))
        : Optional.empty();
  }

  static List<String> warnings(NodeParts node) {
    List<String> warnings = new ArrayList<>();
    node.replicator()
        .fencing()
        .flatMap(Fencing::last)
        .filter(last -> System.nanoTime() - last.nanos() < ANNOUNCED.toNanos())
        .ifPresent(last -> warnings.add(rolledBack(last.commits())));
    View view = node.primaries().view();
    if (view.role() == WriterRole.WRITER && node.config().availability().election().onePrimary()) {
      warnings.add(
          "--writers primary is ignored: the cluster was switched to all; see `marmot writers`");
    }
    return warnings;
  }

  private static String rolledBack(RolledBack commits) {
    return "unsent commits were rolled back (rows: %d, schema changes: %d); see `marmot conflicts --reason ROLLED_BACK`%s"
        .formatted(
            commits.rows(),
            commits.schemaChanges().size(),
            commits.copy().map(copy -> " and the copy " + copy).orElse(""));
  }

  CallHandlers addTo(CallHandlers handlers, NodeHealth health) {
    return handlers
        .on(ControlGrpc.getPrimaryMethod(), calls()::show)
        .on(
            ControlGrpc.getMovePrimaryMethod(),
            health.withQuorum("move the primary", calls()::move))
        .on(ControlGrpc.getKeepUnsentMethod(), this::keepUnsent)
        .on(ControlGrpc.getSetWritersMethod(), health.withQuorum("change the writers", this::set));
  }
}
