package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What only a real Marmot process shows of {@code --exec}: its signals, and its death. */
class ExecCampaign {
  private static final String APPLICATION =
      """
      PASSWORD=hunter2
      trap 'echo got HUP' HUP
      trap 'echo got USR1' USR1
      trap 'sqlite3 -cmd ".timeout 5000" "$MARMOT_DB_PATH" "INSERT INTO t VALUES(42)"; exit' TERM
      (trap '' TERM; exec env -i setsid sleep 600) &
      marmot=$PPID
      if grep -q marmot-reape[r] /proc/$PPID/cmdline; then read -r _ _ _ marmot _ </proc/$PPID/stat; fi
      echo "marmot=$marmot application=$$ daemon=$! term=$MARMOT_TERM."
      while :; do wait; done""";

  @Test
  void application_followsThePrimary_andNeverOutlivesIt(@TempDir Path directory) throws Exception {
    List<String> options =
        List.of("--shards=1", "--writers=primary", "--exec-grace=5s", "--exec=" + APPLICATION);
    try (Cluster cluster =
        new Cluster(directory, "CREATE TABLE t(n INTEGER PRIMARY KEY)", options).start()) {
      Started first = started(cluster, 0);
      first.signal("HUP");
      first.signal("USR1");
      until(
          () ->
              Stream.of("\ngot HUP", "\ngot USR1", "configuration read again")
                  .allMatch(first.node().logText()::contains));

      first.signal("STOP");
      Started second = started(cluster, first.term());
      assertThat(first.living()).as("when the next primary has started").isEmpty();
      first.signal("CONT");
      cluster.awaitReady();

      assertThat(second.node().stop()).isEqualTo(143);
      Started third = started(cluster, second.term());
      assertThat(second.living()).isEmpty();
      assertThat(Tools.sqlite(third.node().database(), "SELECT n FROM t")).isEqualTo("42");
      assertThat(third.node().get("/api/v1/config").body())
          .contains("exec")
          .doesNotContain("hunter2");

      assertThat(third.living()).hasSize(2);
      third.node().kill();
      until(() -> third.living().isEmpty());
      assertThat(cluster.nodes()).noneMatch(node -> node.logText().contains("hunter2"));
    }
  }

  @Test
  void rollout_stopsAtTheFirstNodeOfABrokenRelease(@TempDir Path directory) throws Exception {
    List<String> options =
        List.of("--shards=1", "--writers=primary", "--exec=sleep 600", "--exec-release=1");
    try (Cluster cluster =
        new Cluster(directory, "CREATE TABLE t(n INTEGER PRIMARY KEY)", options).start()) {
      NodeProcess broken = deploy(cluster, 3, "exit 1", "2");
      until(
          () ->
              broken.status("/readyz") == 503
                  && broken.get("/readyz").body().contains("has not become healthy here"));
      until(
          () ->
              cluster.node(1).status("/primary") == 200
                  || cluster.node(2).status("/primary") == 200);
      assertThat(broken.ready()).isFalse();

      NodeProcess mended = deploy(cluster, 3, "sleep 601", "3");
      cluster.awaitReady(3);
      assertThat(mended.status("/primary")).isEqualTo(200);
      var unused = deploy(cluster, 2, "sleep 601", "3");
      cluster.awaitReady(2);
      assertThat(mended.status("/primary")).as("a release is tried once").isEqualTo(200);
      assertThat(mended.get("/api/v1/status").body()).contains("\"application\" : \"HEALTHY\"");
    }
  }

  private static NodeProcess deploy(Cluster cluster, int id, String command, String release)
      throws InterruptedException {
    assertThat(cluster.node(id).stop()).isEqualTo(143);
    NodeProcess next =
        cluster.replace(
            cluster.node(id).with("--exec=" + command).with("--exec-release=" + release));
    next.start();
    return next;
  }

  private record Started(NodeProcess node, MatchResult line) {
    long term() {
      return Long.parseLong(line.group(4));
    }

    void signal(String name) throws IOException, InterruptedException {
      var unused = Tools.run(List.of("sh", "-c", "kill -s " + name + " " + line.group(1)), "");
    }

    /** A zombie has no command. */
    List<String> living() {
      return Stream.of(line.group(2), line.group(3))
          .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)).stream())
          .flatMap(process -> process.info().command().stream())
          .toList();
    }
  }

  private static Started started(Cluster cluster, long afterTerm) {
    Pattern line = Pattern.compile("marmot=(\\d+) application=(\\d+) daemon=(\\d+) term=(\\d+)\\.");
    Callable<Optional<Started>> latest =
        () ->
            cluster.nodes().stream()
                .flatMap(
                    node ->
                        line.matcher(node.logText())
                            .results()
                            .map(match -> new Started(node, match)))
                .filter(started -> started.term() > afterTerm)
                .max(Comparator.comparingLong(Started::term));
    return await().atMost(Duration.ofSeconds(60)).until(latest, Optional::isPresent).orElseThrow();
  }

  private static void until(Callable<Boolean> condition) {
    await().atMost(Duration.ofSeconds(30)).until(condition);
  }
}
