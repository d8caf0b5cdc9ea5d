package dev.marmot.node.common.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Notices an upgrade of the Java on which this process runs. Stateless. */
public final class ReplacedJava {
  private static final Path PROGRAM = Path.of("/proc/self/exe");

  private ReplacedJava() {}

  /**
   * Has Java start processes without its helper program, which refuses another version's requests.
   * Call before the first one.
   */
  public static void keepStartingProcesses() {
    if (Files.isSymbolicLink(PROGRAM)) {
      System.getProperties().putIfAbsent("jdk.lang.Process.launchMechanism", "FORK");
    }
  }

  public static Optional<String> warning() {
    try {
      return Files.readSymbolicLink(PROGRAM).toString().endsWith(" (deleted)")
          ? Optional.of(
              "this node runs on a Java that was upgraded or removed, and may fail when it loads more of it; restart the node")
          : Optional.empty();
    } catch (IOException e) {
      return Optional.empty(); // only Linux tells
    }
  }
}
