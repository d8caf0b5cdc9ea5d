package dev.marmot.node.backup.store;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.FileFaults;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs the program rclone with the settings and credentials of one store. Immutable. */
final class Rclone {
  static final String PASSWORD = "MARMOT_STORE_PASSWORD";

  /** Before a variable that is for rclone alone: the application inherits none of Marmot's. */
  private static final String OWN = "MARMOT_STORE_";

  private static final String AWS_IDENTITY =
      "AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|PROFILE)";

  /** Where Go looks for certificates unless SSL_CERT_DIR is set. */
  private static final String SYSTEM_AUTHORITIES = "/etc/ssl/certs:/etc/pki/tls/certs";

  private final RcloneRemote remote;
  private final Map<String, String> environment;

  /**
   * How a run has ended.
   *
   * @param error the last one that it has logged
   */
  record Exit(int code, String output, String error) {
    private static final int NO_DIRECTORY = 3;

    boolean succeeded() {
      return code == 0;
    }

    /** Whether some request was answered with "not found". It may have done a part of its work. */
    boolean missedFolder() {
      return code == NO_DIRECTORY;
    }

    /** Returns the output of a run that has succeeded. */
    @CanIgnoreReturnValue
    String require() throws IOException {
      if (!succeeded()) {
        throw new IOException("rclone exited with code %d: %s".formatted(code, error));
      }
      return output;
    }
  }

  Rclone(RcloneRemote remote, Map<String, String> environment) {
    this.remote = remote;
    this.environment = Map.copyOf(environment);
  }

  /** Runs a command with a source and a target on the named files, and lists no folder for it. */
  Exit transfer(String command, List<String> names, String... arguments) throws IOException {
    return run(
        names,
        Stream.concat(
                Stream.of(command, "--files-from-raw=-", "--no-traverse"), Stream.of(arguments))
            .toArray(String[]::new));
  }

  /**
   * Copies those of the files that it finds. An ETag need not be a checksum, and the files have
   * their own.
   */
  void download(List<String> names, Path directory) throws IOException {
    String target = directory.toAbsolutePath().toString();
    Exit exit =
        transfer("copy", names, "--transfers=8", "--ignore-checksum", remote.path(), target);
    if (!exit.missedFolder()) {
      exit.require();
    }
  }

  /** Runs it with some lines as its input. */
  Exit run(List<String> input, String... arguments) throws IOException {
    Map<String, String> settings =
        new HashMap<>(
            Map.of(
                "RCLONE_CONTIMEOUT",
                "10s",
                "RCLONE_TIMEOUT",
                "1m",
                "RCLONE_LOW_LEVEL_RETRIES",
                "3",
                "RCLONE_S3_USE_MULTIPART_ETAG", // as in S3Bucket; older versions lack the flag
                "false",
                "RCLONE_LOG_LEVEL",
                "ERROR"));
    remote.settings().forEach((name, value) -> settings.put(remote.variable(name), value));
    if (!remote.backend().isEmpty()) {
      settings.put("RCLONE_CONFIG", "/dev/null"); // a service has no home directory
    }
    String password = environment.get(PASSWORD);
    if (password != null) {
      settings.put(
          remote.variable("pass"),
          execute(settings, List.of(password), "obscure", "-").require().strip());
    }
    return execute(settings, input, arguments);
  }

  /** What it says goes to files, so that waiting for it can be interrupted. */
  private Exit execute(Map<String, String> settings, List<String> input, String... arguments)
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
      trustAwsBundle(rclone.environment(), said.resolve("authorities"));
      int code = await(rclone);
      String logged = new String(Files.readAllBytes(said.resolve("err")), StandardCharsets.UTF_8);
      return new Exit(
          code,
          Files.readString(said.resolve("out")),
          logged
              .replaceFirst("(?s).*\\d{4}/\\d\\d/\\d\\d [\\d:]{8} ", "")
              .replaceAll("\\s+", " ")
              .strip());
    } finally {
      FileTrees.delete(said);
    }
  }

  /**
   * With AWS_CA_BUNDLE, some versions of rclone fail and others ignore it. The bundle may be meant
   * for the application's bucket, so it adds to the system's authorities, unlike --ca-cert.
   */
  private void trustAwsBundle(Map<String, String> variables, Path folder) throws IOException {
    String bundle = variables.remove("AWS_CA_BUNDLE");
    if (bundle == null || bundle.isEmpty() || !remote.mayBeS3()) {
      return;
    }
    try {
      Files.write(
          Files.createDirectory(folder).resolve("bundle.pem"), Files.readAllBytes(Path.of(bundle)));
    } catch (IOException e) {
      throw new IOException("AWS_CA_BUNDLE cannot be read: " + FileFaults.advice(e), e);
    }
    String others = variables.getOrDefault("SSL_CERT_DIR", "");
    variables.put("SSL_CERT_DIR", folder + ":" + (others.isEmpty() ? SYSTEM_AUTHORITIES : others));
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
}
