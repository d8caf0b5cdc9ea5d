package dev.marmot.node.control.handler;

import dev.marmot.node.cluster.start.Version;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.replication.Replicator;
import dev.marmot.node.replication.origin.Origin.Progress;
import dev.marmot.proto.v1.ConfigReply;
import dev.marmot.proto.v1.ConfigRequest;
import dev.marmot.proto.v1.RaftLogStatus;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.proto.v1.StatusRequest;
import dev.marmot.proto.v1.TableStatus;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.EpochNumber;
import dev.marmot.sqlite.FileInDoubtException;
import dev.marmot.sqlite.KeptCounts;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This node's picture of itself. Immutable. */
record StatusHandler(
    NodeParts node, NodeHealth health, SchemaHandler schema, SummaryHandler summaries) {
  private static final Logger log = LoggerFactory.getLogger(StatusHandler.class);

  StatusReply status(StatusRequest request) {
    NodeConfig config = node.config();
    SqliteReplicaStore store = node.store();
    Replicator replicator = node.replicator();
    ReplicaState state = replicator.state();
    StatusReply.Builder reply = StatusReply.newBuilder();
    addFile(reply, store, state);
    List<String> reasons = health.reasons();
    reply
        .setNode(config.self().value())
        .setVersion(Version.current())
        .setCluster(config.cluster() + " (" + node.identity().getCluster() + ")")
        .setState(health.state().name())
        .setReady(reasons.isEmpty())
        .addAllReasons(reasons)
        .setDatabase(config.database().toString())
        .setPositionTerm(state.term())
        .setPositionIndex(state.position())
        .setEpoch(EpochNumber.count(state.minEpochOf(config.self().value())))
        .setChangeSetsInFlight(replicator.progress().map(Progress::inFlight).orElse(0))
        .setLastError(replicator.error().orElse(""))
        .addAllWarnings(health.noted())
        .setAppliedChangeSets(replicator.counts().changeSets())
        .setAppliedRows(replicator.appliedRows())
        .setCatchingUp(health.catchingUp())
        .setLargeTransaction(replicator.counts().largeTransaction())
        .setLongestApplyMillis(replicator.counts().longestMillis())
        .setPeerSecurity(config.security().words())
        .setClusterFormat(PeerIdentity.FORMAT)
        .setRefusedEntries(replicator.chunks().unreadable().count())
        .setSplits(replicator.counts().splits())
        .setPrimary(new PrimaryHandler(node).status())
        .setUptimeSeconds(TimeUnit.NANOSECONDS.toSeconds(health.uptimeNanos()));
    config
        .certificates()
        .forEach(
            (option, end) ->
                reply
                    .addCertificatesBuilder()
                    .setOption(option)
                    .setExpiresMillis(end.toEpochMilli()));
    node.replica()
        .missedWrites()
        .age()
        .ifPresent(age -> reply.setComparisonAgeMillis(age.toMillis()));
    for (LogStatus status : node.raft().status()) {
      reply.addLogs(log(status, node.applied(status), node.raft()));
    }
    reply.addAllMembers(
        MemberStatuses.of(
            config.self(), node.raft(), node.peers(), state.position(), summaries.summary()));
    if (!state.writers().hasOneWriter()) {
      reply.addAllWarnings(MemberStatuses.clockWarnings(reply.getMembersList()));
    }
    reply.setToleratedFailures(MemberStatuses.toleratedFailures(reply.getMembersList()));
    return reply.build();
  }

  ConfigReply config(ConfigRequest request) {
    return options(node.config());
  }

  static ConfigReply options(NodeConfig config) {
    return ConfigReply.newBuilder()
        .addAllOptions(config.options().entrySet().stream().map(String::valueOf).sorted().toList())
        .build();
  }

  /** What only the file knows; nothing when it is in doubt, which the reasons tell. */
  private void addFile(StatusReply.Builder reply, SqliteReplicaStore store, ReplicaState state) {
    try {
      KeptCounts counts = store.kept().counts();
      var unused = store.kept().removedRows().step();
      reply
          .addAllWarnings(health.standing())
          .addAllWarnings(store.kept().removedRows().warnings())
          .setPendingChanges(store.pendingChanges(state.newestOwnSeq()))
          .addAllWarnings(store.warnings())
          .addAllWarnings(new PolicyHandler(node).warnings())
          .addAllWarnings(store.policy().hints(System.currentTimeMillis()))
          .setMergeFallbacks(store.policy().fallbacks())
          .setBeforeImageBytes(store.policy().beforeImageBytes())
          .setConflicts(counts.conflicts())
          .setConflictArchive(ConflictsHandler.archive(store))
          .setHeldRows(counts.held())
          .setParkedRows(counts.parked())
          .addAllTables(tables(store.schema().tables()))
          .setSchema(schema.status());
    } catch (FileInDoubtException e) {
      log.atDebug().setCause(e).log("status without the file");
    }
  }

  private static List<TableStatus> tables(SortedMap<String, Optional<String>> refusals) {
    return refusals.entrySet().stream()
        .map(
            table ->
                TableStatus.newBuilder()
                    .setTable(table.getKey())
                    .setReplicated(table.getValue().isEmpty())
                    .setReason(table.getValue().orElse(""))
                    .build())
        .toList();
  }

  static RaftLogStatus log(LogStatus status, long applied, RaftNode raft) {
    return RaftLogStatus.newBuilder()
        .setRecentEntries(raft.recentEntries(status.log()))
        .setLog(status.log().number())
        .setName(status.log().toString())
        .setLeader(status.leader().map(leader -> leader.value()).orElse(0))
        .setTerm(status.term())
        .setCommitted(status.committed())
        .setApplied(applied)
        .setLag(Math.max(0, status.committed() - applied))
        .build();
  }
}
