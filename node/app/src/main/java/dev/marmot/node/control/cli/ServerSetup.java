package dev.marmot.node.control.cli;

import dev.marmot.directory.DirectoryDoctor;
import dev.marmot.directory.Exclusions;
import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.cluster.join.ClusterOptions;
import dev.marmot.node.cluster.join.Founder;
import dev.marmot.node.cluster.join.Restart;
import dev.marmot.node.common.units.Booleans;
import dev.marmot.node.common.units.Lists;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.ConfigFile;
import dev.marmot.node.config.ExecConfig;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The steps that {@code init} and {@code join} share, in the order of its methods. Confined to the
 * main thread.
 */
final class ServerSetup {
  /** A node that has started cannot change these by its configuration. */
  private static final List<String> FIXED =
      List.of("db-path", "data-dir", "raft-path", "witness", "cluster", "shards", "writers");

  final StateDirectory state;

  /** The stored options, overridden by the given ones. The caller completes them. */
  final Map<String, String> options;

  private final Environment environment;
  private final SetupOptions flags;
  private final Map<String, String> stored;
  private final Map<String, String> given;
  private Optional<SystemdService> service = Optional.empty();

  ServerSetup(Environment environment, SetupOptions flags) {
    this.given = flags.read(environment);
    this.environment = environment;
    this.flags = flags;
    this.state =
        StateDirectory.of(given)
            .orElseGet(
                () ->
                    new InstalledNode(environment)
                        .preferred(
                            Optional.ofNullable(given.get("cluster")).map(String::strip),
                            flags.beside));
    this.stored = Files.exists(state.config()) ? InstalledNode.options(state) : Map.of();
    this.options = new TreeMap<>(stored);
    if (isRepeated() && !stored.containsKey(StateDirectory.OPTION)) {
      throw otherNode("a node that was configured by hand");
    }
    if (given.containsKey("advertise")) {
      OwnAddress.forgetDerivedBind(options);
    }
    options.putAll(given);
    if (isWitness()) { // so that the flag can be added to the printed command
      options.keySet().removeAll(ClusterOptions.copied(options).keySet());
    }
    LogSetup.beforeFirstLine(options);
    for (String name : FIXED) {
      if (hasStarted()
          && !options.getOrDefault(name, "").equalsIgnoreCase(stored.getOrDefault(name, ""))) {
        throw otherNode(
            "a node with %s=%s%s"
                .formatted(
                    name,
                    stored.getOrDefault(name, "(not set)"),
                    name.equals("writers") ? ", which `marmot writers` changes" : ""));
      }
    }
  }

  boolean isRepeated() {
    return !stored.isEmpty();
  }

  /** Whether the stored node has a Raft directory. */
  boolean hasStarted() {
    return isRepeated() && NodeDirectory.hasIdentity(Restart.raftDirectory(stored, storedId()));
  }

  /** Whether a member is given a new address, as after a move to another network. */
  boolean isMoved() {
    return hasStarted()
        && given.containsKey("advertise")
        && !OwnAddress.parse("advertise", given.get("advertise"), raftPort(stored))
            .toString()
            .equals(stored.get("advertise"));
  }

  NodeId storedId() {
    return new NodeId(Numbers.node("node-id", stored.getOrDefault("node-id", "")));
  }

  /** Whether a repetition adds an application to a set-up in which all nodes write. */
  boolean addsApplicationToAllWriters() {
    return isRepeated()
        && options.containsKey("db-path")
        && !given.containsKey("writers")
        && stored.getOrDefault("writers", "all").equals("all")
        && WritersChoice.application(stored).isEmpty()
        && WritersChoice.application(given).isPresent();
  }

  boolean isWitness() {
    return Booleans.isTrue(options.getOrDefault("witness", ""));
  }

  ControlException otherNode(String which) {
    return new ControlException(
        Kind.INVALID,
        "%s belongs to %s; start that node with `marmot run`, or move the directory aside, or give another --state-dir; a further application needs its own --cluster NAME"
            .formatted(state.path(), which));
  }

  /**
   * Fills in the addresses and checks all options, before anything is created.
   *
   * @param host finds this server's address if none is given
   * @return the address for the other nodes
   */
  Address check(Supplier<String> host) throws IOException {
    Address advertise = OwnAddress.complete(options, host, choosePorts());
    if (isWitness()
        || options.containsKey(ExecConfig.USER)
        || options.containsKey(
            "data-dir")) { // the parent of a directory is seldom the application's
      options.putIfAbsent("raft-path", state.path().resolve("raft").toString());
    }
    NodeConfig config = trialConfig();
    if (config.replicatesDirectory() && real(state.path()).startsWith(real(config.database()))) {
      throw new ControlException(
          Kind.INVALID,
          "state-dir: %s lies inside %s, so its private key would be replicated; give another --state-dir"
              .formatted(state.path(), config.database()));
    }
    Optional<Path> data = config.witness() ? Optional.empty() : Optional.of(config.database());
    Optional<String> application = Optional.ofNullable(options.get(ExecConfig.USER));
    if (application.isPresent()) {
      var unused = SystemdService.user(ExecConfig.USER, application.get());
      if (!InstalledNode.isRoot() || (flags.user != null && !flags.user.equals("root"))) {
        throw new ControlException(
            Kind.INVALID,
            "exec-user: needs a node that runs as root; run this command as root, without --user");
      }
    }
    if (flags.service) {
      service =
          Optional.of(
              SystemdService.plan(
                  environment,
                  state,
                  application.map(any -> "root").or(() -> Optional.ofNullable(flags.user)),
                  data,
                  config.cluster(),
                  !flags.noStart));
    }
    if (!flags.noStart
        && !(isRepeated() && service.filter(SystemdService::isInstalled).isPresent())) {
      OwnAddress.checkFree("bind", config.raft().bind());
      OwnAddress.checkFree("bind-pane", config.pane().bind());
    }
    return advertise;
  }

  /**
   * Gives a further cluster a free port for its control API, and returns the default one for Raft.
   */
  private int choosePorts() {
    if (isRepeated() || !state.path().endsWith("marmot-" + options.get("cluster"))) {
      return raftPort(stored);
    }
    Set<Integer> taken =
        new InstalledNode(environment)
            .all().stream()
                .map(InstalledNode::options)
                .flatMap(other -> Stream.of(raftPort(other), InstalledNode.pane(other).port()))
                .collect(Collectors.toSet());
    options.putIfAbsent(
        "bind-pane",
        "localhost:" + OwnAddress.freePort(NodeConfigLoader.DEFAULT_PANE.port() + 1, taken));
    // The same port on all servers needs one rule in a firewall.
    return OwnAddress.freePort(
        options.containsKey("join")
            ? Address.parse(options.get("join")).port()
            : NodeConfigLoader.DEFAULT_BIND.port() + 1,
        taken);
  }

  private static int raftPort(Map<String, String> options) {
    int usual = NodeConfigLoader.DEFAULT_BIND.port();
    return options.containsKey("bind")
        ? OwnAddress.parse("bind", options.get("bind"), usual).port()
        : usual;
  }

  /** The options as a node would read them, apart from its id and credentials. */
  NodeConfig trialConfig() {
    Map<String, String> trial = new HashMap<>(options);
    trial.keySet().removeIf(name -> name.matches("tls-.*|state-dir"));
    trial.putAll(Map.of("node-id", "1", "insecure", "true"));
    return NodeConfigLoader.load(trial, environment.variables());
  }

  /** Prints what would not replicate from the directory, if this node has one. */
  void warnOfDirectory() throws IOException {
    String directory = options.get("data-dir");
    if (directory != null && Files.isDirectory(Path.of(directory))) {
      DirectoryDoctor.examine(
              Path.of(directory), new Exclusions(Lists.parse(options.getOrDefault("exclude", ""))))
          .problems()
          .forEach(
              (path, why) ->
                  environment.out().println(RowText.printable("warning: " + path + ": " + why)));
    }
  }

  String serviceFlags() {
    return service.map(it -> it.flags()).orElse("");
  }

  /** Resolves the symbolic links of a path that may not exist yet. */
  private static Path real(Path path) throws IOException {
    Path parent = path.getParent();
    return Files.exists(path) || parent == null
        ? path.toRealPath()
        : real(parent).resolve(path.getFileName());
  }

  /** New credentials must not continue the Raft logs of an earlier node. */
  void checkNoEarlierNode(NodeId node) {
    Path directory = Restart.raftDirectory(options, node);
    if (NodeDirectory.hasIdentity(directory)) {
      throw new ControlException(
          Kind.INVALID,
          "%s belongs to an earlier node; start that one with its own options, or move the directory aside and run `marmot cleanup` on a shared database"
              .formatted(directory));
    }
  }

  /**
   * Creates what the node's user may be unable to create. For a node that has started, a missing
   * directory is a missing mount.
   */
  void createDirectories() throws IOException {
    if (hasStarted()) {
      return;
    }
    create(state.path());

    if (options.containsKey("data-dir")) {
      createForApplication(Path.of(options.get("data-dir")));
    }
    create(Restart.raftDirectory(options, Founder.NODE).resolveSibling(""));
    if (options.containsKey("db-path")) {
      createForApplication(Path.of(options.get("db-path")).resolveSibling(""));
    }
  }

  private void createForApplication(Path directory) throws IOException {
    List<Path> missing =
        Stream.iterate(directory, path -> !Files.exists(path), path -> path.resolveSibling(""))
            .toList();
    create(directory);
    String user = options.get(ExecConfig.USER);
    if (user != null) {
      for (Path made : missing) {
        Files.setOwner(made, SystemdService.user(ExecConfig.USER, user));
      }
    }
  }

  private void create(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      create(directory.resolveSibling(""));
      Files.createDirectory(directory);
      if (service.isPresent()) {
        service.get().assign(directory);
      }
    }
  }

  /** Writes the configuration, which completes the set-up. */
  void save(NodeId node) throws IOException {
    options.put("node-id", Integer.toString(node.value()));
    options.put(StateDirectory.OPTION, state.path().toString());
    options.put("tls-ca", state.certificates().authority().toString());
    options.put("tls-cert", state.certificate(node).toString());
    options.put("tls-key", state.privateKey().toString());
    if (!Files.exists(state.authKeyFile())) {
      byte[] random = new byte[32];
      new SecureRandom().nextBytes(random);
      StateDirectory.write(
          state.authKeyFile(),
          (environment.authKey().isSet()
                  ? environment.authKey().reveal()
                  : HexFormat.of().formatHex(random))
              + "\n");
    }
    if (!options.equals(stored)) {
      StateDirectory.write(state.config(), ConfigFile.format(options));
    }
    environment
        .out()
        .printf(
            "This is node %d at %s. Its configuration and credentials are in %s.%n",
            node.value(), options.get("advertise"), state.path());
    new InstalledNode(environment)
        .hint(state)
        .ifPresent(how -> environment.out().println("For other commands to find it, " + how));
  }

  /**
   * Runs the node in this process, or starts its service.
   *
   * @param next what the operator reads once it is ready
   */
  void start(List<String> next) throws IOException, InterruptedException {
    boolean newSecrets = service.isPresent() && service.get().install(options);
    if (flags.noStart) {
      environment
          .out()
          .println(
              "Start it with: " + service.map(SystemdService::startCommand).orElse("marmot run"));
      next.forEach(environment.out()::println);
      return;
    }
    new StartProgress(environment, options, next)
        .start(state, service, newSecrets || !options.equals(stored));
  }
}
