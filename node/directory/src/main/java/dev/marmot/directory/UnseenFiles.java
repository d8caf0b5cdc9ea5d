package dev.marmot.directory;

import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps what the cluster has not seen, in one folder for each incident, until it is deleted. */
final class UnseenFiles {
  private static final Logger log = LoggerFactory.getLogger(UnseenFiles.class);
  private static final DateTimeFormatter NAME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  private static final long RECOUNT_MILLIS = 600_000;

  private final FileTree tree;
  private final Path folders;
  private @Nullable Path folder;

  /** The bytes in each folder, as of the last {@link #count}. */
  private final Map<Path, Long> sizes = new HashMap<>();

  private long recountAt;

  UnseenFiles(FileTree tree, Path home) {
    this.tree = tree;
    this.folders = home.resolve("set-aside");
  }

  /** Copies a regular file. The copy is on the disk when this returns. */
  void copy(String path, int blockSize, FileCopy.Reader reader) throws IOException {
    Path copy = place(path);
    try {
      FileCopy.copy(tree.resolve(path), LongPaths.usable(copy), blockSize, reader);
    } catch (IOException e) {
      LongPaths.delete(copy); // each try on a full disk would leave a part
      throw e;
    }
    syncParents(copy);
  }

  /** Moves a path with everything below it, durably. */
  void move(String path) throws IOException {
    Path target = place(path);
    try {
      Path moved =
          Files.move(tree.resolve(path), LongPaths.usable(target), StandardCopyOption.ATOMIC_MOVE);
      if (Files.isRegularFile(moved, LinkOption.NOFOLLOW_LINKS) && Files.isReadable(moved)) {
        FileTree.sync(moved);
      }
      syncParents(target);
    } catch (AtomicMoveNotSupportedException e) {
      copy(tree.root().resolve(path), target);
      syncParents(target);
      LongPaths.delete(tree.root().resolve(path));
    }
  }

  /** A socket or a device holds no data. */
  private static void copy(Path source, Path target) throws IOException {
    FileStat.Type type = FileStat.of(LongPaths.usable(source)).type();
    if (type == FileStat.Type.DIRECTORY) {
      Files.createDirectory(LongPaths.usable(target));
      for (Path child : LongPaths.list(source)) {
        copy(child, target.resolve(child.getFileName()));
      }
      FileTree.sync(LongPaths.usable(target));
    } else if (type == FileStat.Type.FILE) {
      FileCopy.copy(LongPaths.usable(source), LongPaths.usable(target));
    } else if (type == FileStat.Type.LINK) {
      Files.copy(
          LongPaths.usable(source),
          LongPaths.usable(target),
          LinkOption.NOFOLLOW_LINKS,
          StandardCopyOption.COPY_ATTRIBUTES);
    }
  }

  private Path place(String path) throws IOException {
    while (folder == null || !makeWay(folder, path)) {
      folder = folders.resolve(NAME.format(Instant.now()));
    }
    sizes.remove(folder);
    Path place = folder.resolve(path);

    log.atWarn()
        .addKeyValue("path", path)
        .addKeyValue("copy", place)
        .log("setting aside a file that differs from the cluster's");
    return place;
  }

  /** Creates the ancestors of a path in a folder. False if the path or one of them is taken. */
  private static boolean makeWay(Path folder, String path) throws IOException {
    Files.createDirectories(folder);
    for (int end = path.indexOf('/'); end >= 0; end = path.indexOf('/', end + 1)) {
      Path ancestor = LongPaths.usable(folder.resolve(path.substring(0, end)));
      if (!Files.exists(ancestor, LinkOption.NOFOLLOW_LINKS)) {
        Files.createDirectory(ancestor);
      } else if (!Files.isDirectory(ancestor, LinkOption.NOFOLLOW_LINKS)) {
        return false;
      }
    }
    return !Files.exists(LongPaths.usable(folder.resolve(path)), LinkOption.NOFOLLOW_LINKS);
  }

  private void syncParents(Path kept) throws IOException {
    for (Path at = kept; at != null && at.startsWith(folders); at = at.getParent()) {
      FileTree.sync(LongPaths.usable(Objects.requireNonNull(at.getParent())));
    }
  }

  /** Ends the incident. */
  void finish() {
    folder = null;
  }

  /** Notices new and deleted folders. Single files that the operator has deleted take longer. */
  void count(long now) throws IOException {
    List<Path> present = Files.isDirectory(folders) ? LongPaths.list(folders) : List.of();
    sizes.keySet().retainAll(now < recountAt ? present : List.of());
    recountAt = now < recountAt ? recountAt : now + RECOUNT_MILLIS;
    for (Path one : present) {
      if (!sizes.containsKey(one)) {
        sizes.put(one, FormerFolders.size(one));
      }
    }
  }

  long bytes() {
    return sizes.values().stream().mapToLong(Long::longValue).sum();
  }

  Optional<String> warning() {
    return sizes.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "files that the cluster had not seen, such as a former primary's unconfirmed writes, are in %s; check and clear them with `marmot aside` to free %,d MiB"
                .formatted(folders, FileBlocks.count(bytes(), 1 << 20)));
  }
}
