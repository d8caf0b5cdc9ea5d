package dev.marmot.node.control.metrics;

import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.ShardStatus;
import dev.marmot.proto.v1.ShardsReply;
import dev.marmot.proto.v1.StatusReply;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** What a node says of its state, as of the last look. Confined to the lock of {@link Meters}. */
final class StateMeters {
  private final MeterRegistry registry;
  private final MultiGauge info;
  private final MultiGauge conflicts;
  private final MultiGauge certificates;
  private final List<PerLog> logs = new ArrayList<>();
  private final List<PerMember> members = new ArrayList<>();
  private volatile StatusReply status = StatusReply.getDefaultInstance();

  private record PerLog(MultiGauge gauge, ToDoubleFunction<ShardStatus> value) {}

  private record PerMember(MultiGauge gauge, ToDoubleFunction<MemberStatus> value) {}

  StateMeters(MeterRegistry registry, Path database) {
    this.registry = registry;
    info = many("marmot.info", "Always 1; labeled with node, cluster and version");
    conflicts = many("marmot.conflicts", "Conflict log entries by reason");
    certificates =
        many("marmot.certificate.expiry.timestamp.seconds", "Certificate expiry as Unix time");
    schema();
    node();
    conflictArchive();
    primary();
    directory();
    file("marmot.database", database, "Size of the SQLite file");
    file(
        "marmot.wal",
        database.resolveSibling(database.getFileName() + "-wal"),
        "Size of the SQLite write-ahead log");
    log("marmot.log.leads", "1 if this node leads the Raft group", this::leads);
    log("marmot.log.term", "Raft term; increases with each election", ShardStatus::getTerm);
    log("marmot.log.committed", "Raft commit index", ShardStatus::getCommitted);
    log("marmot.log.lag", "Raft entries committed but not yet applied", ShardStatus::getLag);
    log("marmot.log.size.bytes", "Raft log size on disk", ShardStatus::getBytes);
    member(
        "marmot.member.reachable", "1 if the member is reachable", m -> m.getReachable() ? 1 : 0);
    member(
        "marmot.member.position", "Last known position of the member", MemberStatus::getPosition);
    member(
        "marmot.member.clock.ahead.seconds",
        "Clock skew; positive if the member is ahead",
        m -> m.getClockAheadMillis() / 1e3);
  }

  private void node() {
    gauge("marmot.ready", "1 if the node is replicating", s -> s.getReady() ? 1 : 0);
    gauge("marmot.position", "Applied order log index", StatusReply::getPositionIndex);
    gauge(
        "marmot.pending.changes",
        "Local row changes not yet replicated",
        StatusReply::getPendingChanges);
    gauge(
        "marmot.held.rows",
        "Rejected rows, which this node cannot store",
        StatusReply::getHeldRows);
    gauge(
        "marmot.parked.rows",
        "Deferred rows, waiting for a conflicting local row to replicate",
        StatusReply::getParkedRows);
    gauge("marmot.warnings", "Warnings in marmot status", StatusReply::getWarningsCount);
    gauge(
        "marmot.change.sets.in.flight",
        "Change sets proposed but not yet applied",
        StatusReply::getChangeSetsInFlight);
    counter(
        "marmot.refused.entries",
        "Raft entries skipped as invalid",
        StatusReply::getRefusedEntries);
    counter("marmot.applied.rows", "Rows applied", StatusReply::getAppliedRows);
    counter("marmot.applied.change.sets", "Change sets applied", StatusReply::getAppliedChangeSets);
    counter("marmot.splits", "Change sets split because of their size", s -> s.getSplits());
    counter(
        "marmot.merge.fallbacks",
        "Updates sent as whole rows for want of a before-image",
        StatusReply::getMergeFallbacks);
    gauge(
        "marmot.before.images.size.bytes",
        "Heap used by the before-images of pending rows",
        StatusReply::getBeforeImageBytes);
  }

  private void primary() {
    gauge(
        "marmot.primary",
        "1 if this node is the primary and accepts writes",
        s -> s.getPrimary().getServing() && s.getPrimary().getPrimary() == s.getNode() ? 1 : 0);
    gauge(
        "marmot.primary.term",
        "Term; increases with each new primary",
        s -> s.getPrimary().getTerm());
    counter(
        "marmot.rolled.back.rows",
        "Unsent rows rolled back",
        s -> s.getPrimary().getRolledBackRows());
  }

  private void directory() {
    gauge(
        "marmot.directory.files",
        "Files in `--data-dir`, including databases",
        s -> s.getDirectory().getFiles());
    gauge(
        "marmot.directory.databases",
        "Databases in `--data-dir`",
        s -> s.getDirectory().getDatabases());
    gauge(
        "marmot.directory.size.bytes",
        "Size of the files in `--data-dir`",
        s -> s.getDirectory().getBytes());
    gauge(
        "marmot.directory.missing.bytes",
        "Data that this node has yet to write to `--data-dir`",
        s -> s.getDirectory().getMissingBytes());
    gauge(
        "marmot.directory.backup.timestamp.seconds",
        "Time of the newest backup that this node has saved or seen in its store; 0 for none",
        s -> s.getDirectory().getBackupMillis() / 1e3);
    gauge(
        "marmot.application.untried.servers",
        "Servers that could be the primary, and have never run the application",
        s ->
            (double)
                s.getMembersList().stream()
                    .filter(it -> it.getSummary().getApplicationUntried())
                    .count());
    gauge(
        "marmot.directory.set.aside.bytes",
        "Size of the files that this node has set aside",
        s -> s.getDirectory().getSetAsideBytes());
    counter(
        "marmot.directory.read.bytes",
        "Data read from `--data-dir` to find its changes",
        s -> s.getDirectory().getReadBytes());
    counter(
        "marmot.directory.captured.bytes",
        "Changes that this node has sent as the primary, before compression",
        s -> s.getDirectory().getCapturedBytes());
    counter(
        "marmot.directory.full.reads",
        "Comparisons of all pages of a database",
        s -> s.getDirectory().getFullReads());
    counter(
        "marmot.directory.partial.reads",
        "Comparisons of only the pages that a database's journal or log named",
        s -> s.getDirectory().getPartialReads());
    scrubbing();
  }

  private void scrubbing() {
    gauge(
        "marmot.directory.comparison.age.seconds",
        "Age of the oldest partial read that the primary has yet to check",
        s -> s.getDirectory().getComparisonAgeMillis() / 1e3);
    counter(
        "marmot.directory.compared.bytes",
        "Data read to check partial reads",
        s -> s.getDirectory().getComparedBytes());
    counter(
        "marmot.directory.missed.writes",
        "Writes that only a later comparison has found",
        s -> s.getDirectory().getMissedWrites());
  }

  private void conflictArchive() {
    gauge(
        "marmot.conflict.archive.entries",
        "Lost rows in the conflict archive",
        s -> s.getConflictArchive().getEntries());
    gauge(
        "marmot.conflict.archive.size.bytes",
        "Size of the conflict archive",
        s -> s.getConflictArchive().getBytes());
    gauge(
        "marmot.conflict.archive.limit.bytes",
        "Size limit of the conflict archive",
        s -> s.getConflictArchive().getMaxBytes());
    counter(
        "marmot.conflict.archive.discarded",
        "Lost rows deleted from the full conflict archive",
        s -> s.getConflictArchive().getDiscarded());
    counter(
        "marmot.conflict.evictions",
        "Entries without a lost row evicted from the full conflict log",
        s -> s.getConflictArchive().getEvicted());
  }

  private void schema() {
    gauge("marmot.schema.version", "Schema changes applied", s -> s.getSchema().getMade());
    gauge(
        "marmot.schema.pending",
        "Local schema changes not yet replicated",
        s -> s.getSchema().getPending());
    gauge(
        "marmot.schema.uncertain",
        "Tables rebuilt unobserved and not yet compared",
        s -> s.getSchema().getUncertain());
    gauge(
        "marmot.schema.missing",
        "Schema objects that this node cannot create",
        s -> s.getSchema().getMissing());
    gauge(
        "marmot.schema.waiting",
        "1 if a change waits for marmot schema apply",
        s -> s.getSchema().getWaiting().isEmpty() ? 0 : 1);
    gauge(
        "marmot.schema.converting",
        "1 while a large table is being converted",
        s -> s.getSchema().getConverting().isEmpty() ? 0 : 1);
    gauge(
        "marmot.schema.changing.seconds",
        "Duration of the application's current migration",
        s -> s.getSchema().getChangingMillis() / 1e3);
  }

  private MultiGauge many(String name, String description) {
    return MultiGauge.builder(name).description(description).register(registry);
  }

  private void gauge(String name, String description, ToDoubleFunction<StatusReply> value) {
    Gauge.builder(name, this, meters -> value.applyAsDouble(meters.status))
        .description(description)
        .register(registry);
  }

  private void counter(String name, String description, ToDoubleFunction<StatusReply> value) {
    FunctionCounter.builder(name, this, meters -> value.applyAsDouble(meters.status))
        .description(description)
        .register(registry);
  }

  private void file(String name, Path file, String description) {
    Gauge.builder(
            name + ".size.bytes", file, path -> path.toFile().isFile() ? path.toFile().length() : 0)
        .description(description)
        .register(registry);
  }

  private void log(String name, String description, ToDoubleFunction<ShardStatus> value) {
    logs.add(new PerLog(many(name, description), value));
  }

  private void member(String name, String description, ToDoubleFunction<MemberStatus> value) {
    members.add(new PerMember(many(name, description), value));
  }

  private double leads(ShardStatus log) {
    return log.getLeader() != 0 && log.getLeader() == status.getNode() ? 1 : 0;
  }

  void update(StatusReply now, ShardsReply shards, Map<String, Long> reasons) {
    status = now;
    certificates.register(
        now.getCertificatesList().stream()
            .map(one -> Row.of(Tags.of("option", one.getOption()), one.getExpiresMillis() / 1e3))
            .toList(),
        true);
    info.register(
        List.of(
            Row.of(
                Tags.of(
                    "node", Integer.toString(now.getNode()),
                    "cluster", now.getCluster(),
                    "version", now.getVersion()),
                1)),
        true);
    conflicts.register(
        reasons.entrySet().stream()
            .map(reason -> Row.of(Tags.of("reason", reason.getKey()), reason.getValue()))
            .toList(),
        true);
    List<ShardStatus> all = new ArrayList<>();
    if (shards.hasOrder()) {
      all.add(shards.getOrder());
    }
    all.addAll(shards.getShardsList());
    for (PerLog each : logs) {
      each.gauge()
          .register(
              all.stream()
                  .map(log -> Row.of(Tags.of("log", name(log)), each.value().applyAsDouble(log)))
                  .toList(),
              true);
    }
    for (PerMember each : members) {
      each.gauge()
          .register(
              now.getMembersList().stream()
                  .filter(member -> member.getNode() != now.getNode())
                  .map(
                      member ->
                          Row.of(
                              Tags.of("node", Integer.toString(member.getNode())),
                              each.value().applyAsDouble(member)))
                  .toList(),
              true);
    }
  }

  private static String name(ShardStatus log) {
    return log.getShard() == 0 ? "order" : Integer.toString(log.getShard());
  }
}
