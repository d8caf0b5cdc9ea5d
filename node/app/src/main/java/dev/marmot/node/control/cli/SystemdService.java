package dev.marmot.node.control.cli;

import dev.marmot.node.common.text.Escapes;
import dev.marmot.node.common.text.TextFiles;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.failover.exec.ApplicationCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * Installs and starts the unit of {@code --service}. Immutable.
 *
 * @param owner the user of a system unit; empty for a user unit
 * @param unit its name, without the suffix
 */
record SystemdService(
    Environment environment,
    StateDirectory state,
    Optional<UserPrincipal> owner,
    Path launcher,
    String unit) {
  private static final String FIRST_UNIT = "marmot";
  private static final String SUFFIX = ".service";

  /**
   * Checks that the service can be installed; changes nothing.
   *
   * @param data empty on a witness
   */
  static SystemdService plan(
      Environment environment,
      StateDirectory state,
      Optional<String> user,
      Optional<Path> data,
      String cluster,
      boolean starts)
      throws IOException {
    Path launcher =
        Path.of(
                environment
                    .variable("MARMOT_LAUNCHER")
                    .orElseThrow(() -> invalid("needs the launcher; run bin/marmot, not the jar")))
            .toAbsolutePath()
            .normalize();
    String own = FIRST_UNIT + "-" + cluster;
    boolean further =
        state.path().endsWith(own)
            || (!cluster.equals(NodeConfigLoader.DEFAULT_CLUSTER)
                && Files.exists(
                    units(environment, InstalledNode.isRoot()).resolve(FIRST_UNIT + SUFFIX)));
    SystemdService service =
        new SystemdService(
            environment,
            state,
            InstalledNode.isRoot() ? Optional.of(owner(state, user, data)) : Optional.empty(),
            launcher,
            installed(environment, state)
                .map(SystemdService::unit)
                .orElse(further ? own : FIRST_UNIT));
    if (service.isInstalled() && !runs(service.file(), state)) {
      throw invalid(
          service.file()
              + " exists, and does not run this node; give this cluster a name with --cluster, or disable and remove that unit first");
    }
    service.checkOwner();
    if (starts) {
      var unused = service.systemctl("show", "--property=Version");
    }
    return service;
  }

  /** A directory with other files is never given away. */
  private void checkOwner() throws IOException {
    if (owner.isPresent()
        && Files.exists(state.path())
        && !Files.getOwner(state.path()).equals(owner.get())) {
      try (Stream<Path> files = Files.list(state.path())) {
        if (!files.allMatch(file -> StateDirectory.isOwn(file) || file.endsWith("lost+found"))) {
          throw invalid(
              "%s has other files, and does not belong to %s; give another --state-dir"
                  .formatted(state.path(), owner.get().getName()));
        }
      }
    }
  }

  private static UserPrincipal owner(
      StateDirectory state, Optional<String> user, Optional<Path> data) throws IOException {
    if (user.isPresent()) {
      return user("user", user.get());
    }
    for (Path path :
        Stream.concat(
                data.stream().map(it -> Files.exists(it) ? it : it.resolveSibling("")),
                Stream.of(state.path()))
            .toList()) {
      if (Files.exists(path) && !Files.getOwner(path).getName().equals("root")) {
        return Files.getOwner(path);
      }
    }
    throw invalid(
        "needs --user, because the data is missing or belongs to root; name the application's user, or root");
  }

  static UserPrincipal user(String option, String name) throws IOException {
    try {
      return FileSystems.getDefault()
          .getUserPrincipalLookupService()
          .lookupPrincipalByName(name.strip());
    } catch (UserPrincipalNotFoundException e) {
      throw new ControlException(
          Kind.INVALID, option + ": does not exist; create it with useradd (got " + name + ")", e);
    }
  }

  /**
   * What a new server needs for the same service. It has no data yet whose owner could be its user.
   */
  String flags() {

    return " --service"
        + owner.map(user -> " --user " + JoinText.quoted(user.getName())).orElse("");
  }

  /** The same for the unit that is installed for a node; empty if there is none. */
  static String installedFlags(Environment environment, StateDirectory state) {
    try {
      return installed(environment, state).map(SystemdService::flags).orElse("");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The service that runs a node. */
  static Optional<SystemdService> installed(Environment environment, StateDirectory state)
      throws IOException {
    for (boolean system : List.of(true, false)) {
      Path folder = units(environment, system);
      for (String file : Objects.requireNonNullElse(folder.toFile().list(), new String[0])) {
        if (file.startsWith(FIRST_UNIT)
            && file.endsWith(SUFFIX)
            && runs(folder.resolve(file), state)
            && Files.exists(state.path())) {
          return Optional.of(
              new SystemdService(
                  environment,
                  state,
                  system ? Optional.of(Files.getOwner(state.path())) : Optional.empty(),
                  Path.of(environment.variable("MARMOT_LAUNCHER").orElse("marmot")),
                  file.substring(0, file.length() - SUFFIX.length())));
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Stops it, and deletes its unit. Its secrets and the overrides of {@code systemctl edit} stay.
   */
  void remove() throws IOException {
    var unused = systemctl("disable", "--now", unit + SUFFIX);
    Files.delete(file());
    var unusedReload = systemctl("daemon-reload");
  }

  void stop() {
    var unused = systemctl("stop", unit + SUFFIX);
  }

  /** Has root run Marmot as the user of a system unit, and returns the output. */
  String runAsOwner(String... arguments) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of("runuser", "-u", owner.orElseThrow().getName(), "--", launcher.toString()));
    command.addAll(List.of(arguments));
    return execute(command);
  }

  private static boolean runs(Path unit, StateDirectory state) throws IOException {
    return Files.isReadable(unit) && TextFiles.read(unit).contains(SystemdUnit.signature(state));
  }

  private static Path units(Environment environment, boolean system) {
    return system
        ? Path.of("/etc/systemd/system")
        : Path.of(
            environment
                .variable("XDG_CONFIG_HOME")
                .orElse(environment.variable("HOME").orElse("") + "/.config"),
            "systemd/user");
  }

  Path file() {
    return units(environment, owner.isPresent()).resolve(unit + SUFFIX);
  }

  boolean isInstalled() {
    return Files.exists(file());
  }

  /**
   * Gives a file that root has created to the service's user, who may have put a link in its place.
   */
  void assign(Path path) throws IOException {
    if (owner.isPresent()) {
      Files.getFileAttributeView(path, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
          .setOwner(owner.get());
    }
  }

  /** Returns whether its secrets have changed. */
  boolean install(Map<String, String> options) throws IOException {
    try (Stream<Path> files = Files.list(state.path())) {
      for (Path file : files.filter(StateDirectory::isOwn).toList()) {
        assign(file);
      }
    }
    assign(state.path());
    Map<String, String> variables = new HashMap<>(environment.variables());
    variables.keySet().retainAll(Set.of("PATH", "JAVA_HOME", "MARMOT_JAVA_OPTS"));
    environment
        .variable(ApplicationCommand.GIVEN_PATH)
        .ifPresent(path -> variables.put("PATH", path));
    StateDirectory.write(
        file(),
        new SystemdUnit(
                launcher,
                state,
                owner.map(UserPrincipal::getName),
                Path.of("").toAbsolutePath(),
                variables,
                secrets().file())
            .text(options));
    Files.setPosixFilePermissions(file(), PosixFilePermissions.fromString("rw-r--r--"));
    environment
        .out()
        .printf(
            "Wrote %s%s. Its log: %s%n",
            file(), owner.map(user -> " for user " + user.getName()).orElse(""), logCommand());
    return keepSecrets(options);
  }

  private boolean keepSecrets(Map<String, String> options) throws IOException {
    SortedMap<String, String> given = ServiceSecrets.select(environment.variables(), options);
    if (given.isEmpty() && !ServiceSecrets.hasRemoteStore(options)) {
      return false;
    }
    boolean changed = secrets().add(given);
    environment
        .out()
        .println(
            given.isEmpty()
                ? "It reads the store's credentials, such as MARMOT_STORE_PASSWORD, from %s."
                    .formatted(secrets().file())
                : "It reads %s from %s, which other users cannot read."
                    .formatted(String.join(", ", given.keySet()), secrets().file()));
    return changed && !given.isEmpty();
  }

  /** In /etc/marmot, or in ~/.config/marmot. */
  private ServiceSecrets secrets() {
    return new ServiceSecrets(file().resolve("../../../marmot/" + unit + ".env").normalize());
  }

  String startCommand() {
    return "systemctl %senable --now %s".formatted(owner.isPresent() ? "" : "--user ", unit);
  }

  private String logCommand() {
    return "journalctl %s-u %s".formatted(owner.isPresent() ? "" : "--user ", unit);
  }

  /** Starts it now and at boot. A running node restarts only if its options have changed. */
  void start(boolean changed) {
    var unusedReload = systemctl("daemon-reload");
    var unusedEnable = systemctl("enable", unit + SUFFIX);
    var unusedStart = systemctl(changed ? "restart" : "start", unit + SUFFIX);
    if (owner.isEmpty()) {
      try {
        var unused = execute(List.of("loginctl", "--no-ask-password", "enable-linger"));
      } catch (IOException e) {
        environment
            .err()
            .printf(
                "warning: the node stops when you log out (%s); have root run: loginctl enable-linger %s%n",
                Escapes.line(String.valueOf(e.getMessage())), System.getProperty("user.name"));
      }
    }
  }

  void checkRunning() {
    if (!systemctl("show", "--property=SubState", "--value", unit + SUFFIX)
        .matches("running|start.*")) {
      throw new ControlException(
          Kind.FAILED,
          "the node has exited; `%s` says why; fix that, and repeat this command"
              .formatted(logCommand()));
    }
  }

  private String systemctl(String... arguments) {
    List<String> command =
        new ArrayList<>(List.of("systemctl", owner.isPresent() ? "--system" : "--user"));
    command.addAll(List.of(arguments));
    try {
      return execute(command);
    } catch (IOException e) {
      throw new ControlException(
          Kind.FAILED,
          "cannot do `%s`: %s; --service needs systemd, and root or a login session"
              .formatted(String.join(" ", command), e.getMessage()),
          e);
    }
  }

  private static String execute(List<String> command) throws IOException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output =
        new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    if (process.onExit().join().exitValue() != 0) {
      throw new IOException(output.replace('\n', ' '));
    }
    return output;
  }

  private static ControlException invalid(String problem) {
    return new ControlException(Kind.INVALID, "service: " + problem);
  }
}
