package dev.marmot.directory;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Names the paths that may have changed. */
final class TreeWatcher implements Closeable {
  private final FileTree tree;
  private final Manifest manifest;
  private final Inotify inotify = new Inotify();

  // Each is the inverse of the other.
  private final Map<Integer, String> directories = new HashMap<>();
  private final NavigableMap<String, Integer> watches = new TreeMap<>();

  private Map<String, Integer> changed = new HashMap<>();

  /** The paths below which everything has to be listed, if they are directories. */
  private final NavigableSet<String> unlisted = new TreeSet<>();

  /**
   * Immutable.
   *
   * @param kinds for each path, the bits of {@link Inotify}
   */
  record Events(Map<String, Integer> kinds) {
    Set<String> paths() {
      return kinds.keySet();
    }

    boolean has(String path, int anyOf) {
      return (kinds.getOrDefault(path, 0) & anyOf) != 0;
    }

    /** Whether a path was written, created, removed or renamed. */
    boolean wrote(String path) {
      return has(path, Inotify.MODIFIED | Inotify.NAMED);
    }
  }

  TreeWatcher(FileTree tree, Manifest manifest) throws IOException {
    this.tree = tree;
    this.manifest = manifest;
  }

  /** The next events name every path on the disk and in the manifest. */
  void rescan() {
    unlisted.add(FileTree.TOP);
  }

  boolean hasEvents() throws IOException {
    take();
    return !changed.isEmpty() || !unlisted.isEmpty();
  }

  /** Names all paths that changed before this call, and since the last one. */
  Events drain() throws IOException {
    take();
    while (!unlisted.isEmpty()) {
      String path = unlisted.first();
      list(path);
      unlisted.remove(path);
    }
    Events events = new Events(changed);
    changed = new HashMap<>();
    return events;
  }

  Inotify inotify() {
    return inotify;
  }

  /** The name of a path in its events; empty while its directory is not watched. */
  Optional<Inotify.Name> nameOf(String path) {
    return Optional.ofNullable(watches.get(FileTree.parent(path)))
        .map(watch -> new Inotify.Name(watch, path.substring(path.lastIndexOf('/') + 1)));
  }

  private void take() throws IOException {
    for (Map.Entry<Inotify.Name, Integer> event : inotify.take().entrySet()) {
      String directory = directories.get(event.getKey().watch());
      String name = event.getKey().name();
      if ((event.getValue() & (Inotify.OVERFLOW | Inotify.UNMOUNTED)) != 0) {
        rescan();
      } else if (directory != null && !name.isEmpty()) {
        note(directory, name, event.getValue());
      }
    }
  }

  private void note(String directory, String name, int kinds) throws IOException {
    String path = FileTree.child(directory, name);
    if (!tree.replicates(directory, name)) {
      return;
    }
    changed.merge(path, kinds, (earlier, later) -> earlier | later);
    if ((kinds & Inotify.REMOVED) != 0) {
      // A directory that has left the tree would go on reporting under its former path.
      List.copyOf(watches.subMap(path + "/", path + "0").keySet()).forEach(this::unwatch);
      unwatch(path);
    }
    if ((kinds & Inotify.NAMED) != 0 || tree.isUncopied(path)) {
      unlisted.add(path);
    }
  }

  /** Watches before it lists, so that no new path goes unseen. */
  private void list(String path) throws IOException {
    Set<String> children = new HashSet<>(manifest.children(path));
    try {
      if (!tree.isExcluded(path) && tree.isDirectory(path)) {
        watch(path);
        children.addAll(tree.children(path));
        tree.copied(path);
      }
    } catch (AccessDeniedException e) {
      tree.unreadable(path);
      return;
    } catch (NoSuchFileException e) {
      changed.put(path, Inotify.NAMED);
    }
    children.forEach(child -> changed.put(child, Inotify.MODIFIED | Inotify.NAMED));
    unlisted.addAll(children);
  }

  private void watch(String path) throws IOException {
    int watch = inotify.watch(tree.resolve(path));
    Optional.ofNullable(directories.put(watch, path)).ifPresent(watches::remove);
    unwatch(path);
    watches.put(path, watch);
    tree.noteDevice(path);
  }

  private void unwatch(String path) {
    Integer watch = watches.remove(path);
    if (watch != null) {
      directories.remove(watch);
      inotify.unwatch(watch);
    }
  }

  @Override
  public void close() {
    inotify.close();
  }
}
