package dev.marmot.node.control.cli;

import dev.marmot.node.common.trust.JoinToken;
import dev.marmot.node.common.units.Lists;
import dev.marmot.node.config.NodeOptions;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command line that {@code init} and {@code join} share. Confined to the main thread. */
final class SetupOptions {
  /** The set-up decides these itself. */
  private static final String DECIDED =
      "node-id|bootstrap.*|join|follow|replace|adopt|seed-from|merge-into|tls-.*|insecure|cluster-secret-file";

  private static final String SHOWN = "db-path|data-dir|state-dir|advertise|exec|exec-user|cluster";
  private static final String PATHS =
      "db-path|data-dir|state-dir|raft-path|users-file|pane-.*|snapshot-key";

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  @Parameters(
      arity = "0..1",
      paramLabel = "PATH",
      description = "The database or the directory; alternative to --db-path and --data-dir.")
  private @Nullable Path data;

  @Option(
      names = "--service",
      description =
          "Write and start a systemd unit, and exit when the node is ready. Without root it is a user unit.")
  boolean service;

  @Option(
      names = "--user",
      paramLabel = "NAME",
      description =
          "With --service as root, the application's user; default: the owner of the data.")
  @Nullable String user;

  @Option(names = "--no-start", description = "Only write the files.")
  boolean noStart;

  @Option(
      names = "--beside",
      description =
          "Name the state directory and the unit after --cluster, and choose free ports. That is the default beside another cluster.")
  boolean beside;

  /** Adds the options of {@code run}, most of them hidden. */
  static CommandSpec describe(Object command) {
    CommandSpec spec = CommandSpec.forAnnotatedObject(command);
    String shown =
        SHOWN
            + (command instanceof InitCommand
                ? "|writers|exclude|proxy|proxy-to"
                : "|witness|non-voting");
    Set<String> names = NodeOptions.names();
    for (NodeOptions.Option option : NodeOptions.all()) {
      String name = option.name();
      if ((names.contains(name) && !name.matches(DECIDED) && spec.findOption("--" + name) == null)
          || name.equals(NodeOptions.CONFIG)) {
        OptionSpec.Builder one =
            option.isFlag()
                ? OptionSpec.builder("--" + name).type(boolean.class)
                : RunSpec.of(option).toBuilder();
        spec.addOption(one.description(description(option)).hidden(!name.matches(shown)).build());
      }
    }
    return spec;
  }

  private static String description(NodeOptions.Option option) {
    return switch (option.name()) {
      case "advertise" ->
          "Address at which the other servers reach this one; default: detected, with port 8610.";
      case "writers" ->
          "Which nodes may write; default: primary with --exec or --proxy, or if the schema needs it. Otherwise a terminal is asked, and a script must give it.";
      case "witness" -> "Vote without the data, the application and the CA's key.";
      case "non-voting" -> "Become a read replica that does not vote.";
      case "db-path" -> "SQLite database whose rows replicate.";
      case "data-dir" ->
          "Directory whose databases and files replicate from one primary. Requires --exec.";
      default -> option.description();
    };
  }

  /**
   * The node's options from the command line, the environment and {@code --config}, with absolute
   * paths.
   */
  Map<String, String> read(Environment environment) {
    if (user != null && !(service && InstalledNode.isRoot())) {
      throw new ControlException(
          Kind.INVALID, "user: needs --service and root; otherwise run this command as that user");
    }
    Map<String, String> flags = new HashMap<>();
    for (OptionSpec option : command.commandLine().getParseResult().matchedOptions()) {
      Object value = option.getValue();
      flags.put(
          option.longestName().substring(2),
          value instanceof String[] many ? String.join(",", many) : String.valueOf(value));
    }
    flags.remove("replace"); // here it takes an id
    Map<String, String> options =
        RunOptions.all(RunCommand.spec(environment), flags, environment.variables()).values();
    options.keySet().retainAll(NodeOptions.names());
    options.keySet().stream()
        .filter(name -> name.matches(DECIDED))
        .findFirst()
        .ifPresent(
            name -> {
              throw new ControlException(
                  Kind.INVALID,
                  "%s: is decided by `%s`; remove it from the file or the environment, or use `marmot run`"
                      .formatted(name, command.qualifiedName()));
            });
    if (data != null) {
      String name = isDirectory(data, options) ? "data-dir" : "db-path";
      options.put(
          name,
          DatabaseOption.one(
                  name, Optional.ofNullable(options.get(name)), Optional.of(data.toString()))
              .orElseThrow());
    }
    options.replaceAll(SetupOptions::absolute);
    return options;
  }

  private static boolean isDirectory(Path path, Map<String, String> options) {
    if (!Files.exists(path) && options.containsKey("exec")) {
      throw new ControlException(
          Kind.INVALID,
          "%s does not exist; say what it is with --data-dir or --db-path"
              .formatted(JoinToken.mask(path.toString())));
    }
    return Files.isDirectory(path);
  }

  private static String absolute(String name, String value) {
    if (!JoinToken.mask(value).equals(value)) {
      throw new ControlException(Kind.INVALID, name + ": is a join token; give that with --token");
    }
    if (name.equals("load-extension")) {
      return Lists.parse(value).stream()
          .map(file -> file.contains("/") ? absolute(file) : file)
          .collect(Collectors.joining(","));
    }
    boolean localStore = name.matches("snapshot-store|restore-from") && !value.contains(":");
    return (name.matches(PATHS) || localStore) && !value.isBlank() ? absolute(value) : value;
  }

  private static String absolute(String path) {
    return Path.of(path.strip()).toAbsolutePath().normalize().toString();
  }
}
