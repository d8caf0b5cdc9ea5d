package dev.marmot.node.control.cli;

import dev.marmot.node.common.text.TextFiles;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The private environment file of one unit. Every user can read the unit itself, and its overrides.
 * Immutable.
 */
record ServiceSecrets(Path file) {
  private static final String OWN = "MARMOT_(STORE_|SINK_)\\w+|MARMOT_CLUSTER_SECRET|OTEL_\\w+";
  private static final String OF_RCLONE = "(AWS|RCLONE)_\\w+";

  /** Whether these options name a store that may need credentials. */
  static boolean hasRemoteStore(Map<String, String> options) {
    return options.getOrDefault("snapshot-store", "").contains(":");
  }

  /** The variables of the command that a node with these options reads. */
  static SortedMap<String, String> select(
      Map<String, String> variables, Map<String, String> options) {
    SortedMap<String, String> secrets = new TreeMap<>(variables);
    secrets
        .keySet()
        .removeIf(
            name -> !name.matches(OWN) && !(hasRemoteStore(options) && name.matches(OF_RCLONE)));
    return secrets;
  }

  /** Sets these variables, and keeps the others. Returns whether that has changed the file. */
  boolean add(SortedMap<String, String> secrets) throws IOException {
    List<String> before = Files.exists(file) ? TextFiles.read(file).lines().toList() : List.of();
    List<String> lines = new ArrayList<>(before);
    secrets.forEach(
        (name, value) -> {
          String line = assignment(name, value);
          lines.replaceAll(other -> other.strip().startsWith(name + "=") ? line : other);
          if (!lines.contains(line)) {
            lines.add(line);
          }
        });
    if (lines.equals(before) && Files.exists(file)) {
      return false;
    }
    if (!Files.isDirectory(file.resolveSibling(""))) { // the Debian package's user reads it too
      Files.setPosixFilePermissions(
          Files.createDirectories(file.resolveSibling("")),
          PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    StateDirectory.write(file, lines.isEmpty() ? "" : String.join("\n", lines) + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    return true;
  }

  /** As EnvironmentFile= of systemd.exec(5) reads it. */
  private static String assignment(String name, String value) {
    if (value.contains("\n") || value.contains("\r")) {
      throw new ControlException(
          Kind.INVALID,
          "service: %s has a line break; remove that, and repeat this command".formatted(name));
    }
    return name + "=\"" + value.replaceAll("[\\\\\"$`]", "\\\\$0") + '"';
  }
}
