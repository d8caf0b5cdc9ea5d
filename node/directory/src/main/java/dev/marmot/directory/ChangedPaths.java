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
    Set<String> changed = new HashSet<>();
    Set<Long> inodes = new HashSet<>();
    Set<Long> lengths = new HashSet<>();
    for (String path : events.paths()) {
      Optional<Manifest.Item> known = manifest.find(path);
      Optional<FileStat> stat = stat(tree, path);
      boolean file = stat.map(found -> found.type() == FileStat.Type.FILE).orElse(true);
      Optional<String> database =
          DatabaseFiles.owner(path).filter(owner -> manifest.is(owner, FileEntry.Kind.DATABASE));
      database.filter(owner -> events.wrote(path)).ifPresent(changed::add);
      // SQLite writes no database through mmap, so closing one changes nothing.
      boolean onlyClosed =
          !events.has(path, ~Inotify.CLOSED)
              && known.filter(item -> item.kind() == FileEntry.Kind.DATABASE).isPresent();
      if (!onlyClosed && (database.isEmpty() || known.isPresent() || !file)) {
        changed.add(path);
      }
      if (file
          && known.isPresent()
          && events.has(path, Inotify.MODIFIED)
          && stat.isPresent()
          && stat.get().links() > 1) {
        inodes.add(stat.get().inode());
        lengths.add(known.get().entry().getLength());
      }
    }
    for (String other : inodes.isEmpty() ? List.<String>of() : manifest.withLengths(lengths)) {
      stat(tree, other)
          .filter(found -> inodes.contains(found.inode()))
          .ifPresent(same -> changed.add(other));
    }
    return changed;
  }

  private static Optional<FileStat> stat(FileTree tree, String path) throws IOException {
    try {
      return tree.stat(path);
    } catch (AccessDeniedException e) {
      return Optional.empty(); // reading it reports that
    }
  }
}
