package dev.marmot.directory;

import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Turns the primary's events into the paths of the manifest that they concern. Stateless. */
final class ChangedPaths {
  private ChangedPaths() {}

  /** A sidecar stands for its database, and a write for all names of the file. */
  static Set<String> of(TreeWatcher.Events events, FileTree tree, Manifest manifest)
      throws IOException {
    Set<String> changed = otherNames(events, tree, manifest);
    for (String path : events.paths()) {
      Optional<String> database =
          DatabaseFiles.owner(path).filter(owner -> manifest.is(owner, FileEntry.Kind.DATABASE));
      database.filter(owner -> events.wrote(path)).ifPresent(changed::add);
      boolean sidecar =
          database.isPresent()
              && manifest.find(path).isEmpty()
              && stat(tree, path).map(found -> found.type() == FileStat.Type.FILE).orElse(true);
      // SQLite writes no database through mmap, so closing one changes nothing.
      boolean onlyClosed =
          !events.has(path, ~Inotify.CLOSED) && manifest.is(path, FileEntry.Kind.DATABASE);
      if (!sidecar && !onlyClosed) {
        changed.add(path);
      }
    }
    return changed;
  }

  /** The hard links of the files that were written. The manifest has them with the same length. */
  private static Set<String> otherNames(TreeWatcher.Events events, FileTree tree, Manifest manifest)
      throws IOException {
    Set<Long> inodes = new HashSet<>();
    Set<Long> lengths = new HashSet<>();
    for (String path : events.paths()) {
      Optional<FileStat> linked =
          events.has(path, Inotify.MODIFIED)
              ? stat(tree, path)
                  .filter(found -> found.type() == FileStat.Type.FILE && found.links() > 1)
              : Optional.empty();
      Optional<Manifest.Item> known = linked.flatMap(found -> manifest.find(path));
      if (known.isPresent()) {
        inodes.add(linked.orElseThrow().inode());
        lengths.add(known.get().entry().getLength());
      }
    }
    Set<String> names = new HashSet<>();
    for (String other : inodes.isEmpty() ? List.<String>of() : manifest.withLengths(lengths)) {
      stat(tree, other)
          .filter(found -> inodes.contains(found.inode()))
          .ifPresent(same -> names.add(other));
    }
    return names;
  }

  private static Optional<FileStat> stat(FileTree tree, String path) throws IOException {
    try {
      return tree.stat(path);
    } catch (AccessDeniedException e) {
      return Optional.empty(); // reading it reports that
    }
  }
}
