package dev.marmot.node.failover.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.ExecConfig;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.node.failover.proxy.Upstream;
import dev.marmot.raft.FreePorts;
import dev.marmot.raft.NodeId;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A web server at --proxy-to gets the requests, and a stray copy of the application never does. */
@Tag("ci")
final class ForeignListenerTest {
  @TempDir Path folder;
  private final ScriptedAccess access = new ScriptedAccess();
  private final List<AutoCloseable> running = new ArrayList<>();
  private final int port;
  private final Upstream upstream;
  private volatile boolean opened;

  ForeignListenerTest() {
    port = FreePorts.next();
    upstream = new Upstream(Optional.of(new Address("127.0.0.1", port)));
  }

  @AfterEach
  void close() throws Exception {
    access.become(WriterRole.STANDBY, 0, false);
    for (AutoCloseable each : running) {
      each.close();
    }
  }

  @Test
  void webServerWhoseBackendAppears_getsTheRequests() throws IOException {
    Path backend = folder.resolve("running");
    webServer(() -> Files.exists(backend) ? 200 : 502);
    Supervisor supervisor = supervise("touch '" + backend + "'; exec sleep 600");

    until(() -> opened);
    assertThat(supervisor.isBehindWebServer()).isTrue();
    assertThat(supervisor.warnings()).isEmpty();
    assertThat(access.stepDowns).isEmpty();
  }

  @Test
  void webServerWithAStaticPage_getsThemOnceTheApplicationListensElsewhere() throws IOException {
    webServer(() -> 200);
    Supervisor supervisor = supervise(PortProgram.command(0));

    until(() -> opened);
    assertThat(supervisor.isBehindWebServer()).isTrue();
    assertThat(supervisor.obstacle()).isEmpty();
  }

  @Test
  void webServerThatIsKnown_needsNoProofAfterARestart() throws IOException {
    Path backend = folder.resolve("running");
    webServer(() -> Files.exists(backend) ? 200 : 502);
    String busyWorker = "touch '" + backend + "'; while :; do :; done";
    Supervisor first = supervise(busyWorker);
    until(() -> opened);
    first.close();
    opened = false;

    Supervisor second = supervise(busyWorker); // it neither idles nor listens, so no verdict comes
    until(() -> opened);
    assertThat(second.isBehindWebServer()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "'', '', exited with code 1 while another program listens",
    "'', sleep 3;, exited with code 1 while another program listens",
    "share, '', was stopped while another program listens",
    "DATA, '', has the data open"
  })
  void strayCopy_neverServes_andTheApplicationDoesOnceItIsGone(
      String option, String slowly, String warning) throws Exception {
    String command = PortProgram.command(port, option.replace("DATA", folder + "/app.db"));
    Process stray = new ProcessBuilder("sh", "-c", command).start();
    running.add(stray::destroyForcibly);
    assertThat(stray.inputReader(StandardCharsets.UTF_8).readLine()).startsWith("listening");
    Supervisor supervisor = supervise(slowly + command);

    until(() -> !access.stepDowns.isEmpty());
    assertThat(opened).isFalse();
    assertThat(supervisor.warnings()).singleElement().asString().contains(warning);
    assertThat(supervisor.obstacle()).isPresent();

    stray.destroyForcibly().waitFor();
    until(() -> opened);
    assertThat(supervisor.isBehindWebServer()).isFalse();
    assertThat(supervisor.obstacle()).isEmpty();
  }

  private void webServer(IntSupplier status) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    server.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(status.getAsInt(), -1);
          exchange.close();
        });
    server.start();
    running.add(() -> server.stop(0));
  }

  private Supervisor supervise(String command) {
    Supervisor supervisor =
        new Supervisor(
            new ApplicationCommand(
                new ExecConfig(
                    command,
                    Optional.empty(),
                    Optional.empty(),
                    Set.of(),
                    Optional.empty(),
                    false,
                    Optional.empty(),
                    Optional.empty()),
                new NodeId(1),
                Map.of("MARMOT_DB_PATH", folder + "/app.db"),
                Cgroup.own(),
                folder.resolve("stop-due")),
            access,
            ScriptedAccess.LEASE,
            new ApplicationMeters(new SimpleMeterRegistry()),
            upstream);
    running.add(0, supervisor);
    supervisor.start();
    access.become(WriterRole.PRIMARY, 1, true);
    return supervisor;
  }

  /** Notes meanwhile whether the proxy may send requests. */
  private void until(Callable<Boolean> condition) {
    await()
        .pollInterval(Duration.ofMillis(5))
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> {
              if (upstream.state() != Upstream.State.CLOSED) {
                opened = true;
              }
              return condition.call();
            });
  }
}
