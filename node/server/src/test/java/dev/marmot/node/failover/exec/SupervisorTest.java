package dev.marmot.node.failover.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.ExecConfig;
import dev.marmot.node.config.HealthConfig;
import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.node.failover.proxy.Upstream;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.proto.v1.ProxySummary;
import dev.marmot.raft.NodeId;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Real processes under a lease that the test controls. */
@Tag("ci")
class SupervisorTest {
  /** Ignores SIGTERM, and has one child in its group and one in another session. */
  private static final String STUBBORN =
      "trap 'echo TERM >>events' TERM; (trap '' TERM; exec sleep 600) & a=$!; setsid sleep 600 &"
          + " echo $$ $a $! >>starts; while :; do wait; done";

  private static final String POLITE =
      "trap 'echo HUP >>events' HUP; trap 'sleep 0.2; echo done >>events; exit' TERM;"
          + " (trap '' HUP; exec sleep 600) & echo $$ >>starts; while :; do wait; done";

  private static final String FAILING = "echo $$ >>starts; exit 7";

  @TempDir Path folder = Path.of("");
  private Optional<HealthConfig> health = Optional.empty();
  private Upstream upstream = new Upstream(Optional.empty());
  private final ScriptedAccess access = new ScriptedAccess();
  private final MeterRegistry registry = new SimpleMeterRegistry();
  private final ApplicationMeters meters = new ApplicationMeters(registry);

  /** Replaced by each test that runs an application. */
  private Supervisor supervisor =
      new Supervisor(
          command("true", Duration.ZERO),
          new ScriptedAccess(),
          ScriptedAccess.LEASE,
          meters,
          upstream);

  @AfterEach
  void close() {
    access.become(WriterRole.STANDBY, 0, false);
    supervisor.close();
  }

  @Test
  void application_startsOnlyOnAServingPrimary() throws Exception {
    supervise("echo $MARMOT_NODE_ID $MARMOT_TERM $MARMOT_DB_PATH grüß >>events; " + POLITE);
    access.become(WriterRole.PRIMARY, 4, false);
    Thread.sleep(200);
    assertThat(lines("events")).isEmpty();

    access.become(WriterRole.PRIMARY, 5, true);

    started(1);
    assertThat(lines("events")).containsExactly("2 5 " + folder.resolve("app.db") + " grüß");
  }

  @Test
  void application_thatIsToWait_startsOnceItsFileHasCaughtUp() {
    AtomicBoolean caughtUp = new AtomicBoolean();
    supervise(POLITE);
    supervisor.waitUntil(caughtUp::get);
    access.become(WriterRole.WRITER, 0, true);
    until(() -> supervisor.warnings().toString().contains("--exec-wait"));
    assertThat(supervisor.halt().join().texts()).isEmpty(); // a step has run since
    assertThat(supervisor.state()).isEqualTo(Supervisor.State.STOPPED);

    caughtUp.set(true);

    started(1);
    assertThat(supervisor.warnings()).isEmpty();
  }

  @Test
  void environment_lacksMarmotsVariablesUnlessTheyAreNamed() {
    Map<String, String> environment =
        new HashMap<>(
            Map.of("AUTH_KEY", "a", "MARMOT_CLUSTER_SECRET", "b", "MARMOT_USER", "c", "HOME", "d"));

    command("true", Duration.ofSeconds(1)).prepare(environment, 1);

    assertThat(environment)
        .containsOnlyKeys("MARMOT_USER", "HOME", "MARMOT_DB_PATH", "MARMOT_NODE_ID", "MARMOT_TERM");
  }

  @Test
  void environment_hasTheLocaleThatTheLauncherReplaced() {
    Map<String, String> unset = new HashMap<>(Map.of("LC_ALL", "C.UTF-8", "MARMOT_LC_ALL", ""));
    Map<String, String> set = new HashMap<>(Map.of("LC_ALL", "C.UTF-8", "MARMOT_LC_ALL", "C"));

    command("true", Duration.ofSeconds(1)).prepare(unset, 1);
    command("true", Duration.ofSeconds(1)).prepare(set, 1);

    assertThat(unset).doesNotContainKey("LC_ALL");
    assertThat(set).containsEntry("LC_ALL", "C");
  }

  @Test
  void environment_hasOnlyTheOperatorsLimitsOfMalloc() {
    Map<String, String> operators = new HashMap<>(Map.of("MALLOC_MMAP_THRESHOLD_", "1"));
    Map<String, String> launchers = new HashMap<>(operators);
    launchers.put("MARMOT_MALLOC", "1");

    command("true", Duration.ofSeconds(1)).prepare(operators, 1);
    command("true", Duration.ofSeconds(1)).prepare(launchers, 1);

    assertThat(operators).containsKey("MALLOC_MMAP_THRESHOLD_");
    assertThat(launchers).doesNotContainKey("MALLOC_MMAP_THRESHOLD_");
  }

  @Test
  void handover_waitsForItsStepAndForTheApplication() throws Exception {
    supervise(POLITE);
    access.become(WriterRole.PRIMARY, 1, true);
    List<Long> pids = started(1);
    access.become(WriterRole.PRIMARY, 1, false); // the proxy finishes its requests
    Thread.sleep(300);
    assertThat(registry.get("marmot.application.running").gauge().value()).isOne();
    supervisor.signal("HUP");
    until(() -> lines("events").contains("HUP"));

    access.release().get();

    assertThat(lines("events")).containsExactly("HUP", "done");
    assertThat(pids).noneMatch(SupervisorTest::lives);
    assertThat(supervisor.warnings()).isEmpty();
  }

  @Test
  void handover_killsAllDescendantsAfterTheGracePeriod() throws Exception {
    supervise(STUBBORN, Duration.ofMillis(300));
    access.become(WriterRole.PRIMARY, 1, true);
    List<Long> pids = started(1);

    Object reported = access.release().get();

    assertThat(supervisor.warnings()).singleElement().asString().contains("killed", "--exec-grace");
    assertThat(reported).isEqualTo(new WriteAccess.StepWarnings(supervisor.warnings()));
    assertThat(lines("events")).containsExactly("TERM");
    assertThat(pids).hasSize(3).noneMatch(SupervisorTest::lives);
  }

  @Test
  void lostLease_terminatesThenKillsWithoutGrace() {
    supervise(STUBBORN);
    access.become(WriterRole.PRIMARY, 1, true);
    List<Long> pids = started(1);

    access.lease = () -> Optional.of(ScriptedAccess.LEASE.dividedBy(4));
    until(() -> lines("events").contains("TERM"));
    assertThat(pids).allMatch(SupervisorTest::lives);
    access.lease = () -> Optional.of(Duration.ofMillis(50));

    until(() -> pids.stream().noneMatch(SupervisorTest::lives));
  }

  @Test
  void pausedSupervisor_isCoveredByTheWatchdog() {
    supervisor =
        new Supervisor(
            command(STUBBORN, Duration.ofHours(1)),
            access,
            Duration.ofSeconds(1),
            meters,
            upstream);
    supervisor.start();
    access.become(WriterRole.PRIMARY, 1, true);
    List<Long> pids = started(1);
    CompletableFuture<Optional<Duration>> resumed = new CompletableFuture<>();
    AtomicInteger calls = new AtomicInteger();

    access.lease =
        () -> calls.incrementAndGet() < 4 ? Optional.of(Duration.ofMillis(500)) : resumed.join();

    try {
      until(() -> pids.stream().noneMatch(SupervisorTest::lives));
    } finally {
      resumed.complete(Optional.of(ScriptedAccess.LEASE));
    }
    started(2);
    assertThat(supervisor.warnings()).as("the application is not to blame").isEmpty();
  }

  @Test
  void killedWatchdog_takesTheApplicationWithIt() {
    supervise(STUBBORN);
    access.become(WriterRole.WRITER, 0, true);
    List<Long> pids = started(1);

    ProcessHandle.current()
        .children()
        .filter(
            child ->
                child
                    .info()
                    .commandLine()
                    .orElse("")
                    .contains("marmot-watchdog " + pids.get(0) + " "))
        .forEach(ProcessHandle::destroyForcibly);

    started(2);
    assertThat(pids).noneMatch(SupervisorTest::lives);
    assertThat(supervisor.warnings()).singleElement().asString().contains("watchdog");
  }

  @Test
  void laterTerm_restartsTheApplication() {
    supervise(POLITE);
    access.become(WriterRole.PRIMARY, 1, true);
    List<Long> pids = started(1);

    access.become(WriterRole.PRIMARY, 3, true);

    started(2);
    assertThat(pids).noneMatch(SupervisorTest::lives);
  }

  @Test
  void writer_keepsAndRestartsItsApplicationWithoutAQuorum() throws Exception {
    supervise(POLITE);
    access.become(WriterRole.WRITER, 0, true);
    long pid = started(1).get(0);
    access.become(WriterRole.WRITER, 0, false);
    Thread.sleep(300);
    assertThat(lines("events")).isEmpty();

    ProcessHandle.of(pid).orElseThrow().destroyForcibly();

    started(2);
    assertThat(supervisor.warnings()).singleElement().asString().contains("code 137");
    access.release().get();
    Thread.sleep(300);
    assertThat(lines("starts")).hasSize(2);
  }

  @Test
  void failingApplication_stepsDownForLongerEachTime() {

    access.hasSuccessor = true;
    supervise(FAILING);

    for (int term : List.of(1, 3)) {
      access.become(WriterRole.PRIMARY, term, true);
      until(() -> access.view().role() == WriterRole.STANDBY);
    }

    assertThat(lines("starts")).hasSize(6);
    assertThat(access.stepDowns).containsExactly(Duration.ofSeconds(30), Duration.ofMinutes(1));
    assertThat(supervisor.warnings())
        .singleElement()
        .asString()
        .contains("code 7 (failure 6 in a row)");
    assertThat(registry.get("marmot.application.failures").counter().count()).isEqualTo(6);
    assertThat(registry.get("marmot.application.running").gauge().value()).isZero();
  }

  @Test
  void applicationThatNeverAnswers_isRestartedOnceAndThenHandedOver() throws IOException {
    access.hasSuccessor = true;
    try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      health = health(silent.getLocalPort(), Optional.empty(), Duration.ofMillis(500));
      supervise(POLITE);
      access.become(WriterRole.PRIMARY, 1, true);

      until(() -> access.view().role() == WriterRole.STANDBY);
    }

    assertThat(registry.get("marmot.application.failures").counter().count()).isEqualTo(2);
    assertThat(supervisor.warnings()).singleElement().asString().contains("--exec-startup");
  }

  @Test
  void serverErrors_countOnlyAtAHealthPath() throws Exception {
    AtomicInteger status = new AtomicInteger(200);
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          boolean atPath = exchange.getRequestURI().getPath().equals("/up");
          exchange.sendResponseHeaders(atPath ? status.get() : 501, -1);
          exchange.close();
        });
    server.start();
    int port = server.getAddress().getPort();
    try (HealthCheck any =
        new HealthCheck(
            health(port, Optional.empty(), Duration.ofHours(1)).orElseThrow(), upstream)) {
      any.start();
      until(any::isHealthy);
      health = health(port, Optional.of("/up"), Duration.ofHours(1));
      supervise(POLITE);
      access.become(WriterRole.PRIMARY, 1, true);
      until(() -> registry.get("marmot.application.healthy").gauge().value() == 1);
      status.set(503);

      started(2);

      assertThat(supervisor.warnings()).singleElement().asString().contains("(status 503)");
    } finally {
      server.stop(0);
    }
  }

  @Test
  void withoutAPath_onlyAStallIsProbed() throws Exception {
    AtomicInteger requests = new AtomicInteger();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          if (requests.incrementAndGet() == 1) { // afterwards it hangs
            exchange.sendResponseHeaders(501, -1);
            exchange.close();
          }
        });
    server.start();
    HealthConfig config =
        health(server.getAddress().getPort(), Optional.empty(), Duration.ofHours(1)).orElseThrow();
    upstream = new Upstream(Optional.of(config.address()));
    try (HealthCheck check = new HealthCheck(config, upstream)) {
      check.start();
      until(() -> check.healthyFor().compareTo(config.timeout()) > 0);
      assertThat(requests).hasValue(0);

      upstream.waiting();
      until(() -> upstream.stalledSince().isEmpty());
      assertThat(requests).hasValue(1);

      upstream.waiting();
      until(() -> check.failure().isPresent());
      upstream.progressed();
      assertThat(check.failure()).isEmpty();
    } finally {
      server.stop(0);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1, 127.0.0.1:PORT, false",
    "127.0.0.1, '', false",
    "127.0.0.1, 127.0.0.1:1, true",
    "198.51.100.77, 127.0.0.1:PORT, true"
  })
  void standby_reportsAListenerUnlessItSharesMachineAndPort(
      String host, String theirs, boolean reported) throws IOException {
    try (ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      Address own = new Address("127.0.0.1", listener.getLocalPort());
      NodeSummary other =
          NodeSummary.newBuilder()
              .setApplication("HEALTHY")
              .setProxy(ProxySummary.getDefaultInstance())
              .setApplicationAddress(theirs.replace("PORT", Integer.toString(own.port())))
              .build();
      try (ApplicationPort port = new ApplicationPort(Optional.of(own), folder, () -> true)) {
        port.look(own, List.of(new ApplicationPort.Server(host, Optional.of(other))));

        assertThat(port.warning().isPresent()).isEqualTo(reported);
        assertThat(port.obstacle()).as("it may be a web server").isEmpty();
      }
    }
  }

  private static Optional<HealthConfig> health(int port, Optional<String> path, Duration startup) {
    return Optional.of(
        new HealthConfig(new Address("127.0.0.1", port), path, Duration.ofSeconds(2), startup));
  }

  @Test
  void failingApplication_isRetriedWhenNoNodeTakesOver() {
    supervise(FAILING);
    access.become(WriterRole.PRIMARY, 1, true);

    started(5);

    assertThat(access.stepDowns).hasSizeGreaterThan(1).containsOnly(Duration.ofSeconds(30));
  }

  @Test
  void delay_doublesUpToALimitAndEndsWithAStableRun() {
    RestartPolicy policy = new RestartPolicy();
    assertThat(Stream.generate(policy::failed).limit(100).map(Duration::toMillis).distinct())
        .containsExactly(500L, 1000L, 2000L, 4000L, 8000L, 15000L);
    policy.running(Duration.ofSeconds(29));
    assertThat(policy.shouldStepDown()).isTrue();

    policy.running(Duration.ofSeconds(30));

    assertThat(policy.failed()).hasMillis(500);
    assertThat(policy.shouldStepDown()).isFalse();
  }

  private void supervise(String script) {
    supervise(script, Duration.ofHours(1));
  }

  private void supervise(String script, Duration grace) {
    RestartPolicy policy = new RestartPolicy(Duration.ofMillis(1), Duration.ofHours(1));
    supervisor =
        new Supervisor(
            command(script, grace), access, ScriptedAccess.LEASE, meters, upstream, policy);
    supervisor.start();
  }

  private ApplicationCommand command(String script, Duration grace) {
    return new ApplicationCommand(
        new ExecConfig(
            "cd '%s'; %s".formatted(folder, script),
            Optional.empty(),
            Optional.of(grace),
            Set.of("MARMOT_USER"),
            health,
            false,
            Optional.empty(),
            Optional.empty()),
        new NodeId(2),
        Map.of("MARMOT_DB_PATH", folder.resolve("app.db").toString()),
        Cgroup.own(),
        folder.resolve("stop-due"));
  }

  /** Waits for a start, and returns the processes that it recorded. */
  private List<Long> started(int number) {
    until(() -> lines("starts").size() >= number);
    return Stream.of(lines("starts").get(number - 1).split(" ", -1)).map(Long::valueOf).toList();
  }

  private List<String> lines(String name) {
    try {
      return Files.exists(folder.resolve(name))
          ? Files.readAllLines(folder.resolve(name))
          : List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean lives(long pid) {
    return ProcessHandle.of(pid).flatMap(process -> process.info().command()).isPresent();
  }

  private static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(10)).atMost(Duration.ofMinutes(1)).until(condition);
  }
}
