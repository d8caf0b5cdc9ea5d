package dev.marmot.node.failover.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.marmot.node.config.ExecConfig;
import dev.marmot.node.failover.exec.ApplicationRun.Ending;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Real processes, in a cgroup and below a subreaper. */
@ParameterizedClass(name = "cgroup: {0}")
@ValueSource(booleans = {true, false})
class ApplicationRunTest {
  private static final Duration AMPLE = Duration.ofMinutes(1);

  /** Writes without rest. It has no environment, its own session, and a parent that has exited. */
  private static final String DAEMON =
      """
      (env -i setsid bash -c 'trap "echo saved >>events; exit" TERM; echo $$ >ready
         while :; do /bin/echo >>written; done' &)
      """;

  @TempDir Path folder = Path.of("");
  private final boolean cgroup;
  private final ScriptedAccess access = new ScriptedAccess();
  private final List<ApplicationRun> runs = new ArrayList<>();
  private final List<Duration> pauses = new ArrayList<>();
  private final List<ApplicationCommand> commands = new ArrayList<>();
  private Optional<String> stop = Optional.empty();

  ApplicationRunTest(boolean cgroup) {
    this.cgroup = cgroup;
  }

  @AfterEach
  void close() throws InterruptedException {
    for (ApplicationRun run : runs) {
      run.stop("KILL", AMPLE);
    }
    assertThat(cgroups()).isEmpty();
  }

  @Test
  void daemon_isStoppedGracefullyAfterTheFirstProcessHasExited() throws Exception {
    ApplicationRun run = start(DAEMON + "exit 7");
    until(() -> !run.isIntact());
    assertThat(run.pids()).contains(pid("ready"));

    assertThat(run.stop("TERM", AMPLE)).isEqualTo(Ending.EXITED);

    assertThat(ProcessTable.lives(pid("ready"))).isFalse();
    assertThat(folder.resolve("events")).hasContent("saved");
    assertThat(run.exitCode()).isEqualTo(7);
  }

  @Test
  void expiredLease_endsAPausedDaemonAndRunsTheStopCommandWithoutTheJvm() throws Exception {
    stop = Optional.of("echo $MARMOT_NODE_ID $MARMOT_STOP_SECONDS >>$FOLDER/events");
    ApplicationRun run = start(DAEMON + "sleep 600");
    Runnable resume = run.pause(pauses::add);
    access.become(WriterRole.PRIMARY, 1, true);
    access.lease = () -> Optional.of(Duration.ZERO);

    run.renewDeadline();

    until(() -> !ProcessTable.lives(pid("ready")) && cgroups().isEmpty() && size("events") > 0);
    assertThat(folder.resolve("events")).hasContent("2 0");
    resume.run();
  }

  @Test
  void stopCommand_runsOnceAndBeforeTheSignal() throws Exception {
    stop = Optional.of("echo $MARMOT_STOP_SECONDS >>$FOLDER/events");
    ApplicationRun run = start(DAEMON + "sleep 600");

    run.stop("TERM", AMPLE);

    commands.get(commands.size() - 1).stopAbandoned();

    assertThat(folder.resolve("events")).hasContent("60\nsaved");
    assertThat(run.stopFailure()).isEmpty();
  }

  @Test
  void stopCommand_thatNeitherMarmotNorItsWatchdogHasRun_runsLater_once() throws Exception {
    stop = Optional.of("echo $MARMOT_TERM $MARMOT_STOP_SECONDS >>$FOLDER/events");
    var unused = start("echo $$ >ready; sleep 600");

    commands.get(commands.size() - 1).stopAbandoned();
    commands.get(commands.size() - 1).stopAbandoned();

    assertThat(folder.resolve("events")).hasContent("1 0");
  }

  @Test
  void stopCommandThatFails_isReportedAndRepeated() throws Exception {
    stop = Optional.of("echo $MARMOT_STOP_SECONDS >>$FOLDER/events; exit $MARMOT_STOP_SECONDS");
    ApplicationRun run = start(DAEMON + "sleep 600");

    run.stop("TERM", AMPLE);

    assertThat(folder.resolve("events")).hasContent("60\nsaved\n0");
    assertThat(run.stopFailure()).contains("exited with code 60");
  }

  @Test
  @Tag("ci")
  void pause_holdsEveryWriterAndIsHiddenFromParents() throws Exception {
    // With job control, the shell goes on as soon as it sees that its child has stopped.
    ApplicationRun run =
        start(
            "sleep 600 & kill -STOP $!; echo $! >held;"
                + DAEMON
                + "bash -c 'set -m; sleep 600; echo noticed >events'");
    until(() -> ProcessTable.standsStill(pid("held")));

    for (int i = 0; i < 50; i++) {
      Runnable resume = run.pause(pauses::add);
      long size = size("written");
      Thread.sleep(5); // time for a writer that was missed to show itself
      assertThat(size("written")).isEqualTo(size);
      resume.run();
      resume.run();
      until(() -> size("written") > size);
    }

    assertThat(pauses).hasSize(50);
    assertThat(folder.resolve("events")).doesNotExist();
    assertThat(ProcessTable.standsStill(pid("held"))).isTrue();
  }

  @Test
  void stop_isGracefulBetweenPauses() throws Exception {
    ApplicationRun run = start(DAEMON + "sleep 600");
    CompletableFuture<Void> cuts =
        CompletableFuture.runAsync(
            () ->
                until(
                    () -> {
                      run.pause(pauses::add).run();
                      return run.pids().isEmpty();
                    }));

    assertThat(run.stop("TERM", AMPLE)).isEqualTo(Ending.EXITED);

    cuts.get();
    assertThat(folder.resolve("events")).hasContent("saved");
  }

  @Test
  @Tag("slow")
  void forgottenPause_isEndedByTheWatchdog() throws Exception {
    ApplicationRun run = start(DAEMON + "sleep 600");

    var unused = run.pause(pauses::add);

    long size = size("written");
    until(() -> size("written") > size);
    assertThat(run.isIntact()).isTrue();
  }

  private ApplicationRun start(String script) throws IOException, InterruptedException {
    assumeTrue(!cgroup || Cgroup.own().isPresent(), "this user may not make cgroups");
    ExecConfig config =
        new ExecConfig(
            "cd $FOLDER; " + script,
            stop,
            Optional.empty(),
            Set.of(),
            Optional.empty(),
            false,
            Optional.empty(),
            Optional.empty());
    ApplicationCommand command =
        new ApplicationCommand(
            config,
            new NodeId(2),
            Map.of("FOLDER", folder.toString()),
            Cgroup.own().filter(own -> cgroup),
            folder.resolve("stop-due"));
    access.become(WriterRole.WRITER, 0, true);
    commands.add(command);
    ApplicationRun run = ApplicationRun.start(command, 1, access, () -> {});
    runs.add(run);
    until(() -> size("ready") > 0);
    assertThat(cgroups()).hasSize(cgroup ? 1 : 0);
    return run;
  }

  /** Those that this process has made. */
  private static List<String> cgroups() {
    String ours = "marmot-\\d+-" + ProcessHandle.current().pid() + "-.*";
    return Cgroup.own()
        .map(own -> own.toFile().list((parent, name) -> name.matches(ours)))
        .map(List::of)
        .orElse(List.of());
  }

  private long size(String name) {
    return folder.resolve(name).toFile().length();
  }

  private long pid(String name) throws IOException {
    return Long.parseLong(Files.readString(folder.resolve(name)).strip());
  }

  private static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(2)).atMost(AMPLE).until(condition);
  }
}
