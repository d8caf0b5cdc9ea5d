package dev.marmot.directory;

import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.PatternSyntaxException;

/**
 * The paths that do not replicate. A pattern without a slash matches a name at any depth, and one
 * with a slash a path from the top. Everything below a match is excluded too. Immutable.
 */
public final class Exclusions {
  /** Belongs to root where the directory is a mount point. */
  private static final String LOST = "lost+found";

  /** The name under which a standby prepares the copy that replaces a file. */
  static final String COPY = ".marmot-copy";

  /** The folder in which a standby keeps the files that it is renaming. */
  static final String MOVING = ".marmot-moving";

  /** The folder at the top in which a standby keeps the blocks that no Raft log has. */
  static final String STAGED = ".marmot-staged";

  private final List<String> patterns;

  private final List<PathMatcher> names = new ArrayList<>();
  private final List<PathMatcher> paths = new ArrayList<>();

  /**
   * @throws IllegalArgumentException if a pattern is malformed
   */
  public Exclusions(List<String> patterns) {
    this.patterns = List.copyOf(patterns);
    patterns.forEach(this::add);
  }

  List<String> patterns() {
    return patterns;
  }

  private void add(String pattern) {
    String glob = pattern.replaceFirst("/+$", "");
    String relative = glob.replaceFirst("^\\.?/+", "");
    if (relative.isEmpty()) {
      throw new IllegalArgumentException("must not name the directory itself");
    }
    try {
      (glob.contains("/") ? paths : names)
          .add(FileSystems.getDefault().getPathMatcher("glob:" + relative));
    } catch (PatternSyntaxException e) {
      throw new IllegalArgumentException(
          "must be patterns such as *.log or cache/tmp; in %s: %s"
              .formatted(pattern, e.getDescription()),
          e);
    }
  }

  /**
   * Matches a path. A wildcard stands for each character that a pattern, a list or a shell would
   * interpret.
   */
  static String patternFor(String path) {
    return "/" + path.replaceAll("[\\\\*?\\[\\]{},'\\s]", "?");
  }

  /** Whether a path below the directory is excluded. */
  public boolean match(String path) {
    boolean found =
        (path + "/").startsWith(LOST + "/")
            || (path + "/").startsWith(STAGED + "/")
            || ("/" + path + "/").contains("/" + COPY + "/")
            || ("/" + path + "/").contains("/" + MOVING + "/");
    for (Path at = path.isEmpty() || patterns.isEmpty() ? null : Path.of(path);
        at != null && !found;
        at = at.getParent()) {
      Path whole = at;
      found =
          paths.stream().anyMatch(glob -> glob.matches(whole))
              || names.stream().anyMatch(glob -> glob.matches(whole.getFileName()));
    }
    return found;
  }
}
