package dev.marmot.node.cli;

import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.ConfigFile;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.config.NodeOptions;
import dev.marmot.node.config.Settings;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ClientTls;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.PaneClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the node that was set up on this server. Immutable. */
record InstalledNode(Environment environment) {
  private static final Path SYSTEM = Path.of("/var/lib/marmot");

  static boolean isRoot() {
    return "root".equals(System.getProperty("user.name"));
  }

  /** Where this user's set-up goes without {@code --state-dir}. */
  StateDirectory preferred() {
    return new StateDirectory(
        named()
            .or(() -> isRoot() ? Optional.of(SYSTEM) : own())
            .orElseThrow(
                () ->
                    new ControlException(
                        Kind.INVALID, "state-dir: is required, because HOME is not set")));
  }

  /** The named directory, or else the first readable one of this user's and the system's. */
  Optional<StateDirectory> find() {
    return named()
        .map(StateDirectory::new)
        .or(
            () ->
                Stream.concat(own().stream(), Stream.of(SYSTEM))
                    .map(StateDirectory::new)
                    .filter(state -> Files.isReadable(state.config()))
                    .findFirst());
  }

  /** Its configuration; empty without such a node. */
  Map<String, String> options() {
    return find().map(InstalledNode::options).orElse(Map.of());
  }

  static Map<String, String> options(StateDirectory state) {
    return ConfigFile.read(state.config(), name -> "");
  }

  /** Adds its configuration file to options that describe no node themselves. */
  Map<String, String> complete(Map<String, String> given) {
    boolean described =
        Stream.of(NodeOptions.CONFIG, "node-id", "db-path", "data-dir")
            .anyMatch(
                name ->
                    given.containsKey(name)
                        || environment.variable(Settings.variable(name)).isPresent());
    Map<String, String> options = new HashMap<>(given);
    if (!described) {
      StateDirectory.of(given)
          .or(this::find)
          .ifPresent(state -> options.put(NodeOptions.CONFIG, state.config().toString()));
    }
    return options;
  }

  /** Where this machine reaches the control API of a node with these options. */
  static Address pane(Map<String, String> options) {
    Address bind =
        Numbers.read(
            "bind-pane",
            options.getOrDefault("bind-pane", NodeConfigLoader.DEFAULT_PANE.toString()).strip(),
            Address::parse);
    return bind.isWildcard() ? new Address("localhost", bind.port()) : bind;
  }

  /** Credentials in the environment count more than the node's own. */
  PaneClient open(Map<String, String> options) {
    Address pane = pane(options);
    Optional<StateDirectory> state = StateDirectory.of(options);
    AuthKey given = environment.authorization();
    AuthKey key =
        given.isSet() || environment.variable("MARMOT_CLIENT_CERT").isPresent()
            ? given
            : state.map(StateDirectory::authKey).orElse(given);
    Optional<ClientTls> tls =
        Optional.ofNullable(options.get("pane-tls-cert"))
            .map(
                file ->
                    environment.clientTls(
                        pane.host(),
                        state
                            .filter(it -> Path.of(file).startsWith(it.path()))
                            .map(it -> it.certificates().authority())));
    return PaneClient.open(pane, key, tls);
  }

  private Optional<Path> named() {
    return environment.variable(Settings.variable(StateDirectory.OPTION)).map(Path::of);
  }

  private Optional<Path> own() {
    return environment
        .variable("XDG_STATE_HOME")
        .map(base -> Path.of(base, "marmot"))
        .or(() -> environment.variable("HOME").map(home -> Path.of(home, ".local/state/marmot")));
  }
}
