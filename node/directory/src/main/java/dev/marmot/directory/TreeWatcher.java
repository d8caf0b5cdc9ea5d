package dev.marmot.directory;

import static java.nio.file.StandardWatchEventKinds.ENTRY_CREATE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_DELETE;
import static java.nio.file.StandardWatchEventKinds.ENTRY_MODIFY;
import static java.nio.file.StandardWatchEventKinds.OVERFLOW;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * Names the paths that may have changed. Linux queues an event before the call that causes it
 * returns, and all watches share one queue. So the event of a marker file follows those of all
 * earlier writes.
 */
final class TreeWatcher implements Closeable {
  private static final long MARKER_SECONDS = 30;

  private final FileTree tree;
  private final Manifest manifest;
  private final Path markers;
  private final WatchService service;
  private final WatchKey markerKey;
  private final Map<WatchKey, String> directories = new HashMap<>();

  private Set<String> changed = new HashSet<>();
  private Set<String> named = new HashSet<>();

  /** The paths below which everything has to be listed, if they are directories. */
  private final NavigableSet<String> unlisted = new TreeSet<>();

  private long markerNumber;
  private FileChannel marker;

  /**
   * Immutable.
   *
   * @param named those of them that were created, removed or renamed
   */
  record Events(Set<String> paths, Set<String> named) {}

  /**
   * @param markers a directory for this object alone
   */
  TreeWatcher(FileTree tree, Manifest manifest, Path markers) throws IOException {
    this.tree = tree;
    this.manifest = manifest;
    this.markers = Files.createDirectories(markers);
    this.marker = openMarker();
    this.service = markers.getFileSystem().newWatchService();
    this.markerKey = markers.register(service, ENTRY_MODIFY);
  }

  private FileChannel openMarker() throws IOException {
    try (DirectoryStream<Path> former = Files.newDirectoryStream(markers)) {
      for (Path file : former) {
        Files.delete(file);
      }
    }
    return FileChannel.open(
        markers.resolve(Long.toString(++markerNumber)),
        StandardOpenOption.CREATE_NEW,
        StandardOpenOption.WRITE);
  }

  /** The next events name every path on the disk and in the manifest. */
  void rescan() {
    unlisted.add(FileTree.TOP);
  }

  /** Whether an event has arrived; one may still be on its way. */
  boolean hasEvents() {
    for (WatchKey key = service.poll(); key != null; key = service.poll()) {
      if (key.equals(markerKey)) {
        var unused = key.pollEvents();
        key.reset();
      } else {
        take(key);
      }
    }
    return !changed.isEmpty() || !unlisted.isEmpty();
  }

  /** Names all paths that changed before this call, and since the last one. */
  Events drain() throws IOException {
    awaitMarker();
    while (!unlisted.isEmpty()) {
      String path = unlisted.first();
      list(path);
      unlisted.remove(path);
    }
    Events events = new Events(changed, named);
    changed = new HashSet<>();
    named = new HashSet<>();
    return events;
  }

  private void awaitMarker() throws IOException {
    boolean exact = false;
    try {
      marker.write(ByteBuffer.allocate(1), 0);
      exact = takeUntilMarker();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } finally {
      if (!exact) {
        marker.close(); // its event may come later, and must not count for the next drain
        marker = openMarker();
        rescan();
      }
    }
  }

  /** False if the kernel's queue has overflowed. */
  private boolean takeUntilMarker() throws IOException, InterruptedException {
    while (true) {
      WatchKey key = service.poll(MARKER_SECONDS, TimeUnit.SECONDS);
      if (key == null) {
        throw new IOException("the file system of %s reports no changes".formatted(markers));
      } else if (!key.equals(markerKey)) {
        take(key);
        continue;
      }
      List<WatchEvent<?>> events = key.pollEvents();
      key.reset();
      if (events.stream().anyMatch(event -> event.kind() == OVERFLOW)) {
        return false;
      } else if (events.stream()
          .anyMatch(event -> event.context().toString().equals(Long.toString(markerNumber)))) {
        var unused = hasEvents(); // a key that got events while it was read is queued again
        return true;
      }
    }
  }

  private void take(WatchKey key) {
    String directory = directories.get(key);
    for (WatchEvent<?> event : key.pollEvents()) {
      if (directory != null && event.context() instanceof Path name) {
        tree.pathOf(directory, name).ifPresent(path -> note(path, event.kind() != ENTRY_MODIFY));
      } else if (directory != null) {
        unlisted.add(directory); // Java keeps 512 events for each directory
      }
    }
    if (!key.reset()) {
      directories.remove(key);
    }
  }

  private void note(String path, boolean name) {
    changed.add(path);
    if (name) {
      named.add(path);
    }
    if (name || tree.isUncopied(path)) {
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
    }
    changed.addAll(children);
    unlisted.addAll(children);
  }

  private void watch(String path) throws IOException {
    try {
      directories.put(
          tree.resolve(path).register(service, ENTRY_CREATE, ENTRY_DELETE, ENTRY_MODIFY), path);
      tree.noteDevice(path);
    } catch (NoSuchFileException | NotDirectoryException e) {
      changed.add(path);
    } catch (AccessDeniedException e) {
      throw e;
    } catch (IOException e) {
      throw new IOException(
          "cannot watch %s: %s; raise fs.inotify.max_user_watches, or use --exclude"
              .formatted(tree.root().resolve(path), e.getMessage()),
          e);
    }
  }

  @Override
  public void close() throws IOException {
    try (service) {
      marker.close();
    }
  }
}
