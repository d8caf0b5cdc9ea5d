package dev.marmot.node.control.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.control.handler.KeyWatch;
import dev.marmot.node.failover.exec.ApplicationMeters;
import dev.marmot.node.failover.proxy.ProxyMeters;
import dev.marmot.node.reference.ReferencePage;
import dev.marmot.node.replication.Timings.Step;
import dev.marmot.proto.v1.CertificateStatus;
import dev.marmot.proto.v1.DeferredKeys;
import dev.marmot.proto.v1.DirectoryStatus;
import dev.marmot.proto.v1.KeyState;
import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.ShardStatus;
import dev.marmot.proto.v1.ShardsReply;
import dev.marmot.proto.v1.SinkStatus;
import dev.marmot.proto.v1.SinksReply;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.proto.v1.VerifyReply;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.LogRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What /metrics says, and what docs/reference/metrics.md says of it. */
class MetersTest {
  private static final StatusReply STATUS =
      StatusReply.newBuilder()
          .setNode(1)
          .setCluster("shop")
          .setVersion("0.1")
          .setReady(true)
          .setPositionIndex(41)
          .setAppliedRows(7)
          .addCertificates(CertificateStatus.newBuilder().setOption("tls-cert"))
          .addMembers(MemberStatus.newBuilder().setNode(1))
          .addMembers(MemberStatus.newBuilder().setNode(2).setReachable(true).setPosition(40))
          .build();
  private static final ShardsReply SHARDS =
      ShardsReply.newBuilder()
          .setOrder(ShardStatus.newBuilder().setLeader(1).setTerm(3))
          .addShards(ShardStatus.newBuilder().setShard(1).setLeader(2).setLag(5))
          .build();

  private final Meters meters = new Meters(1, "shop", Path.of("none.db"), Optional.empty());

  @AfterEach
  void end() {
    meters.close();
  }

  private String scrape() {
    meters.feed(
        SinksReply.newBuilder()
            .addSinks(SinkStatus.newBuilder().setName("audit").setLag(3))
            .build());
    return meters.scrape(STATUS, SHARDS, Map.of("DELETED", 2L));
  }

  private void arrives(int origin, long millisAgo) {
    meters.visible(
        new ChangeSet(
            new ChangeSetId(origin, 1, 1),
            1,
            LogRow.NONE,
            1,
            1,
            List.of(),
            List.of(),
            System.currentTimeMillis() - millisAgo,
            false,
            List.of(),
            KeyState.getDefaultInstance(),
            DeferredKeys.getDefaultInstance(),
            OptionalLong.empty()));
  }

  @Test
  void stateOfTheNode_isThere() {
    assertThat(scrape().lines())
        .contains(
            "marmot_ready 1.0",
            "marmot_sink_lag{sink=\"audit\"} 3.0",
            "marmot_position 41.0",
            "marmot_applied_rows_total 7.0",
            "marmot_conflicts{reason=\"DELETED\"} 2.0",
            "marmot_log_leads{log=\"order\"} 1.0",
            "marmot_log_leads{log=\"1\"} 0.0",
            "marmot_log_lag{log=\"1\"} 5.0",
            "marmot_member_position{node=\"2\"} 40.0");
  }

  @Test
  void directory_isNotMeasuredAsADatabase(@TempDir Path folder) {
    DirectoryStatus.Builder directory =
        DirectoryStatus.newBuilder().setFiles(5).setDatabases(2).setBytes(900).setMissingBytes(40);
    try (Meters own = new Meters(1, "shop", folder, Optional.empty())) {
      assertThat(
              own.scrape(STATUS.toBuilder().setDirectory(directory).build(), SHARDS, Map.of())
                  .lines())
          .contains(
              "marmot_directory_files 5.0",
              "marmot_directory_databases 2.0",
              "marmot_directory_size_bytes 900.0",
              "marmot_directory_missing_bytes 40.0",
              "marmot_database_size_bytes 0.0");
    }
  }

  @Test
  void delay_countsByTheClockOfThisNode() {
    meters.clocks(origin -> origin == 2 ? 60_000 : 0); // its clock is a minute ahead
    arrives(2, -60_000 + 300);
    arrives(1, 5_000);
    assertThat(scrape().lines())
        .as("own changes were here before")
        .contains(
            "marmot_delay_seconds_bucket{origin=\"2\",le=\"0.2\"} 0",
            "marmot_delay_seconds_bucket{origin=\"2\",le=\"5.0\"} 1")
        .noneMatch(line -> line.contains("origin=\"1\""));
  }

  @Test
  void conflictCounter_startsAtZero() {
    meters.loggedConflicts(Map.of("DELETED", 12L));
    assertThat(scrape().lines())
        .contains(
            "marmot_conflicts_logged_total{reason=\"DELETED\"} 12.0",
            "marmot_conflicts_logged_total{reason=\"OVERWRITTEN\"} 0.0");
  }

  /** These functions take each fall of a gauge for a restart. */
  @ParameterizedTest
  @ValueSource(strings = {"marmot-alerts.yml", "marmot-dashboard.json"})
  void queries_takeRatesOfCountersOnly(String file) throws IOException {
    var unused = new ApplicationMeters(meters.registry());
    var unusedProxy = new ProxyMeters(meters.registry());
    arrives(2, 1);
    String metrics = scrape();
    assertThat(
            Pattern.compile("\\b(?:increase|i?rate|resets)\\((\\w+?)(?:_bucket|_sum|_count)?\\b")
                .matcher(Files.readString(Path.of("../docs/operations", file)))
                .results()
                .map(found -> found.group(1)))
        .isNotEmpty()
        .allMatch(
            name ->
                metrics.contains("# TYPE " + name + " counter")
                    || metrics.contains("# TYPE " + name + " histogram"));
  }

  @Test
  void verify_hasAResultUnlessNodesAreMissingAndTheOthersAgree() {
    String equal = "marmot_verify_timestamp_seconds{cluster=\"shop\",result=\"equal\"} 0.0";
    String different = equal.replace("equal", "different");
    VerifyReply.Builder reply = VerifyReply.newBuilder();

    meters.verified(reply.build());
    assertThat(scrape().lines()).contains(equal, different);

    reply.getReportBuilder().addDifferencesBuilder().setTable("orders");
    meters.verified(reply.build());
    assertThat(scrape().lines()).contains(equal).doesNotContain(different);

    reply.getReportBuilder().clearDifferences().setEqual(true);
    meters.verified(reply.build());
    assertThat(scrape().lines()).doesNotContain(equal, different);
  }

  @Test
  void steps_areCounted() {
    meters.took(Step.SYNC, 3_000_000);
    assertThat(scrape()).contains("marmot_step_seconds_bucket{step=\"sync\",le=\"0.005\"} 1");
  }

  @Test
  void reference() {
    var unused = new ApplicationMeters(meters.registry());
    var unusedProxy = new ProxyMeters(meters.registry());
    new KeyWatch(new NodeId(1), meters.registry()).close();
    arrives(2, 1);
    Map<String, String> types =
        Pattern.compile("# TYPE (\\S+) (\\S+)")
            .matcher(scrape())
            .results()
            .collect(Collectors.toMap(type -> type.group(1), type -> type.group(2)));
    ReferencePage.of("metrics.md")
        .hasPart(
            "metrics",
            "| metric | type | what it says |\n| --- | --- | --- |\n"
                + Pattern.compile("# HELP (marmot_\\S+) (.*)")
                    .matcher(scrape())
                    .results()
                    .sorted((a, b) -> a.group(1).compareTo(b.group(1)))
                    .map(
                        help ->
                            ReferencePage.row(
                                "`" + help.group(1) + "`",
                                types.getOrDefault(help.group(1), ""),
                                help.group(2)))
                    .collect(Collectors.joining("\n")));
  }
}
