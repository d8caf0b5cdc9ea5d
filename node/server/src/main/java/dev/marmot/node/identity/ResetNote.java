package dev.marmot.node.identity;

import java.nio.file.Path;
import java.util.Optional;

/**
 * What a node was told to do with a file that changed under it. It is begun at the next start.
 * Immutable.
 *
 * @param toFile whether the file's rows replace the cluster's; otherwise the other way round
 * @param copy where the file's rows are, once its place was taken by those of the cluster; empty
 *     before
 */
public record ResetNote(boolean toFile, Optional<Path> copy) {
  private static final String TO_CLUSTER = "to-cluster";
  private static final String TO_FILE = "to-file";

  /**
   * What is left to do when the rows of the cluster take the place of the file's.
   *
   * @param kept a copy of the file
   */
  public Optional<ResetNote> begun(Path kept) {
    return toFile
        ? Optional.of(new ResetNote(true, Optional.of(kept.toAbsolutePath())))
        : Optional.empty();
  }

  static ResetNote parse(String text) {
    String[] parts = text.split("\n", 2);
    if (!parts[0].equals(TO_CLUSTER) && !parts[0].equals(TO_FILE)) {
      throw new IllegalArgumentException("it begins with " + parts[0]);
    }
    return new ResetNote(
        parts[0].equals(TO_FILE),
        parts.length < 2 ? Optional.empty() : Optional.of(Path.of(parts[1])));
  }

  @Override
  public String toString() {
    return (toFile ? TO_FILE : TO_CLUSTER) + copy.map(path -> "\n" + path).orElse("");
  }
}
