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
  private static final String ALWAYS = "/lost+found";

  private final List<PathMatcher> names = new ArrayList<>();
  private final List<PathMatcher> paths = new ArrayList<>();

  /**
   * @throws IllegalArgumentException if a pattern is malformed
   */
  public Exclusions(List<String> patterns) {
    add(ALWAYS);
    patterns.forEach(this::add);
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

  /** Whether a path below the directory is excluded. */
  public boolean match(String path) {
    for (String at = path; !at.isEmpty(); at = FileTree.parent(at)) {
      Path whole = Path.of(at);
      if (paths.stream().anyMatch(glob -> glob.matches(whole))
          || names.stream().anyMatch(glob -> glob.matches(whole.getFileName()))) {
        return true;
      }
    }
    return false;
  }
}
