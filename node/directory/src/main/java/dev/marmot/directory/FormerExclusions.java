package dev.marmot.directory;

import dev.marmot.raft.file.DurableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The patterns that were removed from {@code --exclude}. Their files are the application's,
 * although the cluster lacks them. A standby leaves them in place, and they replicate once it is
 * the primary.
 */
final class FormerExclusions {
  private static final String SEPARATOR = "\0";

  private final FileTree tree;
  private final Path file;
  private final List<String> present;
  private final SortedSet<String> kept = new TreeSet<>();
  private Exclusions removed;

  FormerExclusions(FileTree tree, DirectoryOptions options) throws IOException {
    this.tree = tree;
    this.file = options.home().resolve("excluded");
    this.present = options.excluded().patterns();
    Set<String> all =
        new TreeSet<>(
            Files.exists(file) ? List.of(Files.readString(file).split(SEPARATOR, -1)) : List.of());
    all.remove("");
    if (all.addAll(present)) {
      store(all);
    }
    this.removed =
        new Exclusions(all.stream().filter(pattern -> !present.contains(pattern)).toList());
  }

  private void store(Collection<String> patterns) throws IOException {
    DurableFile.write(file, String.join(SEPARATOR, patterns).getBytes(StandardCharsets.UTF_8));
  }

  /** Whether a path that the cluster lacks stays. */
  boolean keeps(String path, Manifest manifest) throws IOException {
    // A log of this node's own would corrupt the cluster's database.
    boolean keeps =
        tree.matches(removed, path) && DatabaseFiles.owner(path).flatMap(manifest::find).isEmpty();
    if (keeps) {
      kept.add(path);
    }
    return keeps;
  }

  /** The path is the cluster's now, or gone. */
  void release(String path) {
    kept.remove(path);
  }

  boolean hasFiles() {
    return !kept.isEmpty();
  }

  /** Call when the cluster has all files of this node. */
  void forget() throws IOException {
    if (!removed.patterns().isEmpty()) {
      store(present);
      removed = new Exclusions(List.of());
      kept.clear();
    }
  }

  Optional<String> warning(int self, Manifest manifest) {
    return kept.stream()
        .filter(path -> manifest.find(path).isEmpty())
        .findFirst()
        .map(
            path ->
                "paths that are no longer excluded, such as %s, exist only on this node; replicate them with `marmot primary move %d`, or delete them here"
                    .formatted(path, self));
  }
}
