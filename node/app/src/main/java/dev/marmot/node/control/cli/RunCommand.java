package dev.marmot.node.control.cli;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.cluster.join.Restart;
import dev.marmot.node.cluster.start.Version;
import dev.marmot.node.common.trust.SystemAuthorities;
import dev.marmot.node.common.units.Backoff;
import dev.marmot.node.common.units.Booleans;
import dev.marmot.node.config.ExecConfig;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.config.NodeOptions;
import dev.marmot.node.config.Settings;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.api.ControlPlane;
import dev.marmot.node.control.api.PaneServer;
import dev.marmot.node.control.api.Starting;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.SaveSnapshotRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Model.CommandSpec;

/** {@code marmot run}: one node, until a signal ends it. Confined to the main thread. */
final class RunCommand implements Callable<Integer> {

  private static final Duration SAVE_PATIENCE = Duration.ofMinutes(5);

  private final Environment environment;
  private final CommandSpec spec;

  private RunCommand(Environment environment) {
    this.environment = environment;
    this.spec = CommandSpec.wrapWithoutInspection(this);
  }

  /** The options are read as texts: {@link NodeConfigLoader} reports the faults of all together. */
  static CommandSpec spec(Environment environment) {
    return RunSpec.describe(new RunCommand(environment).spec);
  }

  @Override
  public Integer call() throws Exception {
    Map<String, String> options = RunOptions.given(spec.commandLine().getParseResult());
    String cleanup = options.remove("cleanup");
    if (cleanup != null && Numbers.read("cleanup", cleanup, Booleans::parse)) {
      String file = options.getOrDefault("db-path", "");
      return CleanupCommand.cleanup(environment, DatabaseOption.existing(file));
    }
    start(options, () -> {});
    return ExitCode.OK.number();
  }

  /**
   * Runs the node of a state directory.
   *
   * @param listening called once its control API answers
   */
  static void start(Environment environment, StateDirectory state, Runnable listening)
      throws IOException, InterruptedException {
    RunCommand command = new RunCommand(environment);
    var unused = RunSpec.describe(command.spec);
    command.start(Map.of(NodeOptions.CONFIG, state.config().toString()), listening);
  }

  private void start(Map<String, String> options, Runnable listening)
      throws IOException, InterruptedException {
    Optional<Path> file =
        Settings.file(new InstalledNode(environment).complete(options), environment.variables());
    if (file.isPresent()) {
      Node.upgradeConfiguration(file.get());
    }
    Map<String, String> values = settings(options).values();
    if (savesSnapshot(values)) {
      values.remove(ExecConfig.OPTION);
    }
    LogSetup.beforeFirstLine(values);
    SystemAuthorities.install(environment.variables());
    NodeConfig config = NodeConfigLoader.load(Restart.prepare(values), environment.variables());
    LogSetup.checked(values);
    Hangup.onSignal(() -> reload(config, settings(options).values()));
    run(config, values, listening);
  }

  /** Nothing changes when anything is wrong. */
  private void reload(NodeConfig config, Map<String, String> now) {
    config.retained().follow(NodeConfigLoader.load(now, environment.variables()).retained());
    LogSetup.again(now);
  }

  private Settings settings(Map<String, String> options) {
    return RunOptions.all(
        spec, new InstalledNode(environment).complete(options), environment.variables());
  }

  private void run(NodeConfig config, Map<String, String> options, Runnable listening)
      throws IOException, InterruptedException {
    Logger log = LoggerFactory.getLogger("marmot");
    log.atInfo()
        .addKeyValue("version", Version.current())
        .addKeyValue("build", Version.build())
        .addKeyValue("node", config.self())
        .addKeyValue("options", NodeOptions.shown(options))
        .log("node starting");
    config.notes().forEach(note -> log.atWarn().log(note));
    // The pane first: whoever probes it must not kill a node that brings its database.
    Starting starting = new Starting(config);
    try (PaneServer pane = PaneServer.open(config.self().toString(), config.pane(), starting)) {
      listening.run();
      if (config.raft().follow()) {
        log.atInfo().log("waiting to be told which cluster to join");
      }
      NodeConfig now = starting.await();
      now.raft()
          .join()
          .ifPresent(member -> log.atInfo().addKeyValue("member", member).log("joining"));
      try (RunningNode node = environment.launcher().start(now, starting::progress)) {
        starting.became(node.control());
        if (savesSnapshot(options)) {
          saveSnapshot(node.control());
        } else {
          awaitEnd(log, config, pane, node);
        }
      }
    }
  }

  private static boolean savesSnapshot(Map<String, String> options) {
    return Booleans.isTrue(options.getOrDefault("save-snapshot", ""));
  }

  /** The node catches up first, for which it needs a majority. */
  private void saveSnapshot(ControlPlane node) throws InterruptedException {
    node.awaitReady(SAVE_PATIENCE);
    long deadline = System.nanoTime() + SAVE_PATIENCE.toNanos();
    Backoff backoff = new Backoff(Duration.ofSeconds(5));
    while (true) {
      try {
        environment
            .out()
            .println(
                SnapshotCommand.stored(
                    node.answer(
                        ControlGrpc.getSaveSnapshotMethod(),
                        SaveSnapshotRequest.getDefaultInstance())));
        return;
      } catch (ControlException e) { // the regular one may be under way
        if (ExitCode.of(e) != ExitCode.UNAVAILABLE || System.nanoTime() - deadline > 0) {
          throw e;
        }
        backoff.pause();
      }
    }
  }

  private static void awaitEnd(Logger log, NodeConfig config, PaneServer pane, RunningNode node)
      throws InterruptedException {
    Thread atExit = new Thread(() -> stop(log, pane, node), config.self() + "-shutdown");
    Runtime.getRuntime().addShutdownHook(atExit);
    try (HeapSizing heap = new HeapSizing()) {
      heap.start();
      node.awaitTermination();
    }
    forget(atExit);
  }

  /** On SIGTERM and SIGINT; the virtual machine then ends with 143 or 130. */
  private static void stop(Logger log, PaneServer pane, RunningNode node) {
    log.atInfo().log("node stopping");

    pane.close();
    node.close();
    log.atInfo().log("node stopped");
  }

  private static void forget(Thread atExit) {
    try {
      Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException e) {
      LoggerFactory.getLogger("marmot").atDebug().log("shutdown is under way");
    }
  }
}
