package dev.marmot.node.control.cli;

import ch.qos.logback.classic.spi.ThrowableProxy;
import dev.marmot.node.Node;
import dev.marmot.node.cluster.start.Version;
import dev.marmot.node.common.runtime.ReplacedJava;
import java.security.Security;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

/** The entry of the command line. Confined to the main thread. */
@Command(
    name = "marmot",
    description = "Asynchronous multi-master replication for SQLite.",
    synopsisSubcommandLabel = "COMMAND",
    versionProvider = Main.ManifestVersion.class,
    mixinStandardHelpOptions = true,
    sortOptions = false,
    footer = {
      "%nAfter init or join, commands find the local node and its credentials. Otherwise credentials come from the environment: AUTH_KEY, or"
          + " MARMOT_USER and MARMOT_PASSWORD, or MARMOT_CLIENT_CERT and MARMOT_CLIENT_KEY."
          + " MARMOT_PANE_CA names the CA file that verifies its TLS certificate.",
      "%nRun 'marmot COMMAND --help' for options and examples."
    },
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:Success.",
      "1:Failure.",
      "2:Invalid arguments; nothing was attempted.",
      "3:The node is down, not ready or too slow; safe to retry.",
      "4:Outcome unknown: the node did not confirm the change. Check marmot status,"
          + " then retry.",
      "5:verify found differences, doctor something that does not replicate, or a trial failed.",
      "6:run: the node was removed from the cluster and cannot rejoin.",
      "130, 143:run, demo, bench: clean shutdown on SIGINT, SIGTERM."
    })
public final class Main implements Runnable {
  /** Read by logback.xml, so it must be set before the first logger exists. */
  static final String LOG_LEVEL = "marmot.log.level";

  private static final String JSON = "--json";
  private static final Set<String> ABOUT_ALL = Set.of("help", "completion", "warm-up");

  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--verbose",
      scope = ScopeType.INHERIT,
      arity = "0..1",
      fallbackValue = "true",
      description = "Log at DEBUG level and print stack traces.")
  private boolean verbose;

  @Option(
      names = "--pane",
      paramLabel = "HOST:PORT",
      description =
          "Control API address of the node; default: the one set up on this server, or localhost:6010. May also follow the"
              + " command.")
  private @Nullable String pane;

  Main() {}

  boolean verbose() {
    return verbose;
  }

  @Nullable String pane() {
    return pane;
  }

  /** Runs one command and ends the process with its exit code. */
  public static void main(String[] args) {
    ReplacedJava.keepStartingProcesses();
    // gRPC logs through java.util.logging: everything goes where our own log goes.
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();
    // The default prints to standard error, past the escaping of the log.
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, thrown) ->
            LoggerFactory.getLogger("marmot")
                .atError()
                .addKeyValue("thread", thread.getName())
                .setCause(thrown)
                .log("uncaught exception"));
    // A node that comes back under its name at another address is not to be missed for long.
    Security.setProperty("networkaddress.cache.ttl", "2");
    Security.setProperty("networkaddress.cache.negative.ttl", "1");

    ChildProcesses children = ChildProcesses.endAtExit(args);
    Environment environment =
        new Environment(
            SafeWriter.of(System.out, Terminal.isStandardOutput(System.getenv())),
            SafeWriter.of(System.err, true),
            System.getenv(),
            (config, progress) -> {
              children.leaveToNode();
              return Node.start(config, progress);
            },
            Node::cleanup);
    System.exit(run(environment, args));
  }

  static int run(Environment environment, String... args) {
    String[] given = Arguments.withCommand(args);
    CommandLine line = new Main().commandLine(environment, given);
    String[] words;
    try {
      words = Arguments.normalize(RunSpec.flags(), Arguments.separate(line, given));
    } catch (ParameterException e) {
      return wrongUsage(e, given);
    }
    return Arguments.cluster(words)
        .map(name -> new Main().commandLine(environment.with(InstalledNode.CLUSTER, name), words))
        .orElse(line)
        .execute(words);
  }

  CommandLine commandLine(Environment environment, String... args) {
    CommandLine line = new CommandLine(this);
    Map<String, Supplier<Object>> commands = commands(environment);
    if (args.length > 0 && commands.containsKey(args[0]) && !ABOUT_ALL.contains(args[0])) {
      commands.keySet().retainAll(Set.of(args[0])); // to describe all takes a fifth of a second
    } else if (List.of(args).equals(List.of("--version"))) {
      commands.clear();
    }
    commands.forEach((name, command) -> line.addSubcommand(name, command.get()));
    HelpLayout.install(line);
    ValueConverters.install(line);
    line.setOut(SafeWriter.of(environment.out()).unescaped()); // until help is ruled out
    line.setErr(environment.err());
    line.setCaseInsensitiveEnumValuesAllowed(true);
    line.setExpandAtFiles(false);
    line.setAllowSubcommandsAsOptionParameters(true);
    line.setAllowOptionsAsOptionParameters(true); // Arguments.separate finds a forgotten value
    line.setParameterExceptionHandler(Main::wrongUsage);
    line.setExecutionExceptionHandler(this::failed);
    line.setExecutionStrategy(parsed -> execute(environment, parsed));
    return line;
  }

  private static Map<String, Supplier<Object>> commands(Environment environment) {
    Map<String, Supplier<Object>> all = new LinkedHashMap<>();
    all.put("init", () -> SetupOptions.describe(new InitCommand(environment)));
    all.put("run", () -> RunCommand.spec(environment));
    all.put("status", () -> new StatusCommand(environment));
    all.put("primary", () -> PrimaryCommand.line(environment));
    all.put("writers", () -> new WritersCommand(environment));
    all.put("barrier", () -> new BarrierCommand(environment));
    all.put("top", () -> new TopCommand(environment));
    all.put("position", () -> new PositionCommand(environment));
    all.put("wait", () -> new WaitCommand(environment));
    all.put("events", () -> new EventsCommand(environment));
    all.put("conflicts", () -> ConflictsCommand.line(environment));
    all.put("held", () -> new HeldCommand(environment));
    all.put("policy", () -> PolicyCommand.line(environment));
    all.put("retry", () -> new RetryCommand(environment));
    all.put("schema", () -> SchemaCommand.line(environment));
    all.put("migrate", () -> MigrateCommand.line(environment));
    all.put("shards", () -> new ShardsCommand(environment));
    all.put("move", () -> new MoveCommand(environment));
    all.put("drain", () -> new DrainCommand(environment));
    all.put("rebalance", () -> new RebalanceCommand(environment));
    all.put("join", () -> SetupOptions.describe(new JoinCommand(environment)));
    all.put("token", () -> TokenCommand.line(environment));
    all.put("remove", () -> new RemoveCommand(environment));
    all.put("voting", () -> new VotingCommand(environment));
    all.put("service", () -> ServiceCommand.line(environment));
    all.put("app", () -> AppCommand.line(environment));
    all.put("restore", () -> new RestoreCommand(environment));
    all.put("aside", () -> FormerDataCommand.line(environment));
    all.put("recover", () -> new RecoverCommand(environment));
    all.put("reset", () -> new ResetCommand(environment));
    all.put("verify", () -> new VerifyCommand(environment));
    all.put("snapshot", () -> SnapshotCommand.line(environment));
    all.put("feed", () -> FeedCommand.line(environment));
    all.put("watch", () -> new WatchCommand(environment));
    all.put("doctor", () -> new DoctorCommand(environment));
    all.put("config", () -> ConfigCommand.line(environment));
    all.put(
        "certs", () -> CertsCommand.line().addSubcommand("rotate", new RotateCommand(environment)));
    all.put("user", () -> UserCommand.line(environment));
    all.put("work", () -> new WorkCommand(environment));
    all.put("log-level", () -> new LogLevelCommand(environment));
    all.put("support-bundle", () -> new SupportBundleCommand(environment));
    all.put("completion", CompletionCommand::new);
    all.put("sql", () -> new SqlCommand(environment));
    all.put("cleanup", () -> new CleanupCommand(environment));
    all.put("demo", () -> new DemoCommand(environment));
    all.put("bench", () -> new BenchCommand(environment));
    all.put("warm-up", () -> new WarmUpCommand(environment));
    all.put("help", CommandLine.HelpCommand::new);
    return all;
  }

  private int execute(Environment environment, ParseResult parsed) {
    Integer helped = CommandLine.executeHelpRequest(parsed);
    if (helped != null) {
      return helped;
    }
    parsed.commandSpec().commandLine().setOut(environment.out());
    ArgumentBytes.requireLocale(parsed, environment.variables());
    if (verbose) {
      System.setProperty(LOG_LEVEL, "DEBUG");
    }
    return new CommandLine.RunLast().execute(parsed);
  }

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "a command is missing");
  }

  private static int wrongUsage(ParameterException thrown, String[] args) {
    CommandLine line = thrown.getCommandLine();
    StringBuilder message = new StringBuilder(String.valueOf(thrown.getMessage()));
    if (thrown instanceof UnmatchedArgumentException unmatched
        && !unmatched.getSuggestions().isEmpty()) {
      message.append("; did you mean ").append(String.join(" or ", unmatched.getSuggestions()));
      message.append('?');
    }
    boolean json = Arguments.json(args) && line.getCommandSpec().findOption(JSON) != null;
    new Failure(ExitCode.USAGE, message.toString()).print(line.getErr(), json);
    if (!json) {
      line.getErr().println("Try: " + line.getCommandSpec().qualifiedName() + " --help");
    }
    return ExitCode.USAGE.number();
  }

  private int failed(Exception thrown, CommandLine line, ParseResult parsed) {
    boolean json =
        line.getCommandSpec().findOption(JSON) != null
            && Arguments.json(parsed.originalArgs().toArray(String[]::new));
    Failure failure = Failure.of(line.getCommandSpec().qualifiedName(), thrown);
    failure.print(line.getErr(), json);
    if (verbose) {
      line.getErr().println(LogLayout.stackTrace(new ThrowableProxy(thrown)).stripTrailing());
    }
    return failure.code().number();
  }

  /** The version that {@code --version} prints. */
  static final class ManifestVersion implements IVersionProvider {
    @Override
    public String[] getVersion() {
      return new String[] {
        "marmot %s (Java %s) build %s"
            .formatted(Version.current(), Runtime.version().feature(), Version.build())
      };
    }
  }
}
