package dev.marmot.node.archive;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.raft.file.FileTrees;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A store on another machine, through the program rclone (docs/decisions/0012-stores.md).
 * Immutable.
 */
final class RcloneStore implements ObjectStore {
  static final String PASSWORD = "MARMOT_STORE_PASSWORD";

  /** Before a variable that is for rclone alone: the application inherits none of Marmot's. */
  private static final String OWN = "MARMOT_STORE_";

  private static final String AWS_IDENTITY =
      "AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|PROFILE)";

  /** The exit code of rclone for a directory that is not there. */
  private static final int NO_DIRECTORY = 3;

  private final RcloneRemote remote;
  private final Optional<String> password;
  private final Map<String, String> environment;

  RcloneStore(RcloneRemote remote, Map<String, String> environment) {
    this.remote = remote;
    this.environment = Map.copyOf(environment);
    this.password = Optional.ofNullable(environment.get(PASSWORD));
  }

  @Override
  public void put(String name, Path file) throws IOException {
    boolean appearsWhole = remote.backend().equals("s3");
    String first = remote.file(appearsWhole ? name : name + UNFINISHED);
    run(List.of(), "copyto", "--no-check-dest", file.toAbsolutePath().toString(), first);
    if (!appearsWhole) {
      // Without times or hashes, as on WebDAV, rclone takes a target of equal size for the same
      // file.
      run(List.of(), "moveto", "--ignore-times", first, remote.file(name));
    }
  }

  @Override
  public void putAll(Path directory, List<String> names) throws IOException {
    run(
        names,
        "copy",
        "--files-from-raw=-",
        "--no-traverse",
        directory.toAbsolutePath().toString(),
        remote.path());
  }

  @Override
  public void removeEmptyFolders(String folder) throws IOException {
    if (!remote.backend().equals("s3")) {
      run(List.of(), "rmdirs", remote.file(folder));
    }
  }

  @Override
  public Path get(List<String> names, Path scratch) throws IOException {
    run(
        names,
        "copy",
        "--files-from-raw=-",
        "--no-traverse",
        "--transfers=8",
        remote.path(),
        scratch.toAbsolutePath().toString());
    return scratch;
  }

  @Override
  public Map<String, Long> list() throws IOException {
    Map<String, Long> sizes = new TreeMap<>();
    run(List.of(), "lsf", "--recursive", "--files-only", "--format=sp", remote.path())
        .lines()
        .map(line -> line.split(";", 2))
        .forEach(line -> sizes.put(line[1], Long.parseLong(line[0])));
    return sizes;
  }

  @Override
  public void delete(List<String> names) throws IOException {
    if (!names.isEmpty()) {
      run(names, "delete", "--files-from-raw=-", remote.path());
    }
  }

  @CanIgnoreReturnValue
  private String run(List<String> input, String... arguments) throws IOException {
    Map<String, String> settings =
        new HashMap<>(
            Map.of(
                "RCLONE_CONTIMEOUT",
                "10s",
                "RCLONE_TIMEOUT",
                "1m",
                "RCLONE_LOW_LEVEL_RETRIES",
                "3",
                "RCLONE_LOG_LEVEL",
                "ERROR"));
    remote.settings().forEach((name, value) -> settings.put(remote.variable(name), value));
    if (!remote.backend().isEmpty()) {
      settings.put("RCLONE_CONFIG", "/dev/null"); // a service has no home directory
    }
    if (password.isPresent()) {
      settings.put(
          remote.variable("pass"),
          execute(settings, List.of(password.get()), "obscure", "-").strip());
    }
    return execute(settings, input, arguments);
  }

  /** What it says goes to files, so that waiting for it can be interrupted. */
  private String execute(Map<String, String> settings, List<String> input, String... arguments)
      throws IOException {
    Path said = Files.createTempDirectory("marmot-rclone-");
    try {
      ProcessBuilder rclone =
          new ProcessBuilder(Stream.concat(Stream.of(program()), Stream.of(arguments)).toList())
              .redirectInput(Files.write(said.resolve("in"), input).toFile())
              .redirectOutput(said.resolve("out").toFile())
              .redirectError(said.resolve("err").toFile());
      rclone.environment().putAll(environment);
      preferOwnVariables(rclone.environment());
      rclone.environment().putAll(settings);
      int code = await(rclone);
      if (code != 0 && !(code == NO_DIRECTORY && !isUpload(arguments))) {
        String all = new String(Files.readAllBytes(said.resolve("err")), StandardCharsets.UTF_8);
        String last =
            all.replaceFirst("(?s).*\\d{4}/\\d\\d/\\d\\d [\\d:]{8} ", "")
                .replaceAll("\\s+", " ")
                .strip();
        throw new IOException("rclone exited with code %d: %s".formatted(code, last));
      }
      return Files.readString(said.resolve("out"));
    } finally {
      FileTrees.delete(said);
    }
  }

  private boolean isUpload(String... arguments) {
    return arguments[0].matches("copy.*|moveto")
        && arguments[arguments.length - 1].startsWith(remote.path());
  }

  /**
   * The store's own credentials must not mix with those that the application has for its buckets.
   */
  static void preferOwnVariables(Map<String, String> variables) {
    Map<String, String> own = new HashMap<>(variables);
    own.keySet().removeIf(name -> !name.matches(OWN + "(AWS|RCLONE)_.+"));
    if (own.keySet().stream().anyMatch(name -> name.matches(OWN + AWS_IDENTITY))) {
      variables.keySet().removeIf(name -> name.matches(AWS_IDENTITY));
    }
    own.forEach((name, value) -> variables.put(name.substring(OWN.length()), value));
  }

  /** Java searches only the PATH of the process, and an embedded node may have its own. */
  private String program() {
    return Stream.of(environment.getOrDefault("PATH", "").split(File.pathSeparator, -1))
        .filter(directory -> !directory.isEmpty())
        .map(directory -> Path.of(directory, "rclone"))
        .filter(file -> Files.isRegularFile(file) && Files.isExecutable(file))
        .findFirst()
        .map(Path::toString)
        .orElse("rclone");
  }

  private static int await(ProcessBuilder rclone) throws IOException {
    Process process;
    try {
      process = rclone.start();
    } catch (IOException e) {
      throw new IOException(
          "remote stores need rclone, which cannot be started; install it (apt-get install"
              + " rclone)",
          e);
    }
    try {
      return process.waitFor();
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  @Override
  public String toString() {
    return remote.url();
  }
}
