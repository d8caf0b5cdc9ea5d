package dev.marmot.directory;

import java.nio.file.Path;
import java.util.List;

/**
 * Some paths of the directory, with everything below them. Immutable.
 *
 * @param paths none for the whole directory
 */
public record PathScope(List<String> paths) {
  public static final PathScope ALL = new PathScope(List.of());

  /** Reads paths that are absolute, or relative to the directory. */
  public static PathScope parse(Path root, List<String> given) {
    Path top = root.toAbsolutePath().normalize();
    return new PathScope(
        given.stream()
            .map(path -> top.relativize(top.resolve(path).normalize()).toString())
            .distinct()
            .toList());
  }

  boolean contains(String path) {
    return paths.isEmpty() || paths.stream().anyMatch(top -> (path + "/").startsWith(top + "/"));
  }

  /** Whether a path is an ancestor of one of them. */
  boolean isBelow(String path) {
    return paths.stream().anyMatch(top -> top.startsWith(path + "/"));
  }
}
