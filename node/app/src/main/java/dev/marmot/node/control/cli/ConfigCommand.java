package dev.marmot.node.control.cli;

import dev.marmot.node.common.text.Escapes;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.config.NodeOptions;
import dev.marmot.node.config.Settings;
import dev.marmot.node.config.Settings.Setting;
import dev.marmot.node.config.StateDirectory;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code marmot config}. Confined to the main thread. */
final class ConfigCommand {
  private ConfigCommand() {}

  static CommandLine line(Environment environment) {
    CommandLine line = CommandGroup.of("Validates and shows the configuration of marmot run.");
    line.addSubcommand("check", new Check(environment));
    line.addSubcommand("show", new Show(environment));
    return line;
  }

  /** What both read. */
  private abstract static class OfFile implements Callable<Integer> {
    final Environment environment;

    @Parameters(
        paramLabel = "FILE",
        arity = "0..1",
        description = "Configuration file; default: MARMOT_CONFIG, or that of init or join.")
    private @Nullable String file;

    OfFile(Environment environment) {
      this.environment = environment;
    }

    final Settings settings() {
      return RunOptions.all(
          RunCommand.spec(environment),
          file == null
              ? new InstalledNode(environment).complete(Map.of())
              : Map.of(NodeOptions.CONFIG, file),
          environment.variables());
    }
  }

  /** {@code marmot config check}. */
  @Command(
      description =
          "Validates a configuration file and the environment. Lists all errors, and exits"
              + " with 2 if there are any.",
      mixinStandardHelpOptions = true)
  private static final class Check extends OfFile {
    Check(Environment environment) {
      super(environment);
    }

    @Override
    public Integer call() {
      NodeConfig config = NodeConfigLoader.load(settings().values(), environment.variables());
      Stream.concat(config.notes().stream(), config.warnings(Instant.now()).stream())
          .forEach(note -> environment.err().println("warning: " + Escapes.line(note)));
      environment.out().println("the configuration can be used");
      return ExitCode.OK.number();
    }
  }

  /** {@code marmot config show}. */
  @Command(
      description = "Shows each configured option and its source. Secrets are not shown.",
      mixinStandardHelpOptions = true)
  private static final class Show extends OfFile {
    @Option(names = "--json", description = "Print one JSON object.")
    private boolean json;

    Show(Environment environment) {
      super(environment);
    }

    @Override
    public Integer call() {
      Map<String, Setting> all = new LinkedHashMap<>(new TreeMap<>(settings().all()));
      Setting state = all.get(StateDirectory.OPTION);
      all.put(
          "auth-key",
          state == null || environment.authKey().isSet()
              ? secret("AUTH_KEY")
              : new Setting("set", state.value()));
      all.put("cluster-secret", secret(NodeConfigLoader.CLUSTER_SECRET));
      TextTable table = new TextTable().row("OPTION", "VALUE", "FROM");
      JsonObject object = new JsonObject();
      all.forEach(
          (name, set) -> {
            String value = NodeOptions.shown(name, set.value());
            table.row(name, value, set.source());
            object.put(name, JsonObject.of("value", value, "from", set.source()));
          });
      StringBuilder text = new StringBuilder();
      table.appendTo(text);
      environment.out().println(json ? object.encodePrettily() : text.toString().stripTrailing());
      return ExitCode.OK.number();
    }

    private Setting secret(String variable) {
      return new Setting(environment.variable(variable).isPresent() ? "set" : "not set", variable);
    }
  }
}
