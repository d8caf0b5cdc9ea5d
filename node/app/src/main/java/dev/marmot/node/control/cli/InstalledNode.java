package dev.marmot.node.control.cli;

import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.ConfigFile;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.config.NodeOptions;
import dev.marmot.node.config.Settings;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.api.ClientTls;
import dev.marmot.node.control.api.PaneClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the node that was set up on this server. Immutable. */
record InstalledNode(Environment environment) {
  /** Has the value of {@code --cluster}, wherever that stands on the command line. */
  static final String CLUSTER = "MARMOT_CLUSTER";

  private static final String PREFIX = "marmot-";
  private static final Path SYSTEM = Path.of("/var/lib/marmot");

  static boolean isRoot() {
    return "root".equals(System.getProperty("user.name"));
  }

  /**
   * Where this user's set-up goes without {@code --state-dir}: a further cluster gets a directory
   * beside the first one's.
   */
  StateDirectory preferred(Optional<String> cluster, boolean beside) {
    if (named().isPresent()) {
      return new StateDirectory(named().get());
    }
    StateDirectory first =
        new StateDirectory(
            (isRoot() ? Optional.of(SYSTEM) : own())
                .orElseThrow(
                    () ->
                        new ControlException(
                            Kind.INVALID, "state-dir: is required, because HOME is not set")));
    Optional<String> firstName =
        Optional.of(first).filter(it -> Files.exists(it.config())).map(InstalledNode::cluster);
    return cluster
        .map(name -> new StateDirectory(first.path().resolveSibling(PREFIX + name)))
        .filter(
            it ->
                Files.exists(it.path())
                    || (firstName.isEmpty() ? beside : !firstName.equals(cluster)))
        .orElse(first);
  }

  /** The name of a cluster that has such a directory. */
  static Optional<String> besideName(Map<String, String> options) {
    return Optional.ofNullable(options.get("cluster"))
        .filter(
            name ->
                StateDirectory.of(options)
                    .filter(state -> state.path().endsWith(PREFIX + name))
                    .isPresent());
  }

  private static String cluster(StateDirectory state) {
    return options(state).getOrDefault("cluster", NodeConfigLoader.DEFAULT_CLUSTER).strip();
  }

  /** The readable ones: this user's before the system's, and of each the first cluster's first. */
  List<StateDirectory> all() {
    return Stream.concat(own().stream(), Stream.of(SYSTEM))
        .flatMap(
            first ->
                Stream.concat(
                    Stream.of(first),
                    Stream.ofNullable(first.resolveSibling("").toFile().list())
                        .flatMap(Stream::of)
                        .filter(name -> name.startsWith(PREFIX))
                        .sorted()
                        .map(first::resolveSibling)))
        .map(StateDirectory::new)
        .filter(state -> Files.isReadable(state.config()))
        .filter(
            state ->
                state.path().endsWith("marmot") || state.path().endsWith(PREFIX + cluster(state)))
        .toList();
  }

  /** The named directory, that of the named cluster, or else the first one. */
  Optional<StateDirectory> find() {
    List<StateDirectory> all = candidates();
    Optional<String> wanted = environment.variable(CLUSTER).map(String::strip);
    if (wanted.isEmpty() || all.stream().noneMatch(state -> Files.exists(state.config()))) {
      return all.stream().findFirst();
    }
    return Optional.of(
        all.stream()
            .filter(state -> cluster(state).equals(wanted.get()))
            .findFirst()
            .orElseThrow(
                () ->
                    new ControlException(
                        Kind.INVALID,
                        "cluster: must be one that is set up here: %s (got %s)"
                            .formatted(
                                all.stream()
                                    .map(InstalledNode::cluster)
                                    .collect(Collectors.joining(", ")),
                                wanted.get()))));
  }

  /** How other commands find a node; empty if they do by themselves. */
  Optional<String> hint(StateDirectory state) {
    int place = candidates().indexOf(state);
    return Optional.of(
            place < 0
                ? "set MARMOT_STATE_DIR=" + JoinText.quoted(state.path().toString())
                : "give them --cluster " + cluster(state))
        .filter(any -> place != 0);
  }

  /** Its configuration; empty without such a node. */
  Map<String, String> options() {
    return find().map(InstalledNode::options).orElse(Map.of());
  }

  static Map<String, String> options(StateDirectory state) {
    return ConfigFile.read(state.config(), name -> "");
  }

  /** The configuration of the node whose control API has this address; empty without one. */
  Map<String, String> optionsAt(Address pane) {
    return candidates().stream()
        .map(InstalledNode::options)
        .filter(options -> pane(options).canonical().equals(pane.canonical()))
        .findFirst()
        .orElse(Map.of());
  }

  private List<StateDirectory> candidates() {
    return named().map(StateDirectory::new).map(List::of).orElseGet(this::all);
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
    PaneClient client = PaneClient.open(pane, key, tls);
    state.map(StateDirectory::path).ifPresent(client::expectNodeOf);
    return client;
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
