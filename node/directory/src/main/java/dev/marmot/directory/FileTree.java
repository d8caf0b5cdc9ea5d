package dev.marmot.directory;

import dev.marmot.libc.CFunction;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The application's directory. No path that it resolves leaves it, also not through a link. */
final class FileTree {
  /** The path of the directory itself. */
  static final String TOP = "";

  /** What Java reads in place of bytes that are not text. */
  private static final int REPLACEMENT = 0xfffd;

  /** Twice what one system call takes. */
  private static final int MAX_PATH_BYTES = 8192;

  private static final int MAX_DEPTH = 2048;
  private static final int NAME_MAX = 255;

  /** From this depth on, it is faster to have Linux check all ancestors at once. */
  private static final int DEEP = 3;

  private final Path root;
  private final Exclusions excluded;
  private final Object identity;
  private final Optional<PinnedFolders> folders;
  private final SortedMap<String, String> uncopied = new TreeMap<>();

  /** The file system on which each directory was first seen. */
  private final Map<String, Object> devices = new HashMap<>();

  private final Map<Object, String> volumes = new HashMap<>();

  FileTree(Path root, Exclusions excluded) throws IOException {
    this(root, excluded, Optional.empty());
  }

  /**
   * @param folders for a directory that other users can change meanwhile
   */
  FileTree(Path root, Exclusions excluded, Optional<PinnedFolders> folders) throws IOException {
    this.folders = folders;
    this.root = root.toRealPath();
    this.excluded = excluded;
    this.identity = identity();
  }

  private Object identity() throws IOException {
    return Files.getAttribute(root, "fileKey");
  }

  /** Fails unless it is still the directory with which this process started. */
  void checkRoot() throws IOException {
    if (!Files.isDirectory(root) || !identity().equals(identity)) {
      throw new ReplacedDirectoryException(
          "%s was removed, replaced or unmounted; put it back, or restart this node to download the cluster's files"
              .formatted(root));
    }
  }

  /** Remembers the file system of a directory. */
  void noteDevice(String directory) throws IOException {
    Object device = device(directory);
    devices.putIfAbsent(directory, device);
    volumes.putIfAbsent(device, directory);
  }

  /** The topmost directory of each file system. */
  Collection<String> volumes() {
    return volumes.values();
  }

  /** That of the file system of a path. */
  String volumeOf(String path) throws IOException {
    String top = volumes.getOrDefault(device(path), TOP);
    return isDirectory(top) ? top : TOP;
  }

  private Object device(String directory) throws IOException {
    return Files.getAttribute(resolve(directory), "unix:dev");
  }

  /** Fails if a path is gone because a file system was unmounted, or mounted over it. */
  void checkRemoval(String path) throws IOException {
    String above = parent(path);
    while (!isDirectory(above)) {
      above = parent(above);
    }
    Object device = device(above);
    if (!devices.getOrDefault(above, device).equals(device)) {
      devices.clear();
      throw new ReplacedDirectoryException(
          "%s was mounted or unmounted while the application ran; the cluster keeps its files"
              .formatted(root.resolve(above)));
    }
    devices.remove(path);
  }

  Path root() {
    return root;
  }

  static String parent(String path) {
    return path.substring(0, Math.max(0, path.lastIndexOf('/')));
  }

  static String child(String parent, String name) {
    return parent.isEmpty() ? name : parent + "/" + name;
  }

  /** Whether a path from another node stays below the directory. */
  static boolean isSafe(String path) {
    return Stream.of("\0", "//", "/./", "/../").noneMatch(("/" + path + "/")::contains);
  }

  boolean isExcluded(String path) throws IOException {
    return matches(excluded, path);
  }

  /** A sidecar goes with its database, whatever the patterns say: neither is whole alone. */
  boolean matches(Exclusions patterns, String path) throws IOException {
    boolean match = patterns.match(path);
    Optional<String> database =
        DatabaseFiles.owner(path).filter(owner -> patterns.match(owner) != match);
    try {
      return match
          != (database.isPresent() && is(database.get(), FileStat.Type.FILE) && !isDirectory(path));
    } catch (AccessDeniedException e) {
      return match; // listing its directory reports that
    }
  }

  /** Empty if it does not exist, or one of its ancestors is no directory. */
  Optional<FileStat> stat(String path) throws IOException {
    Optional<FileStat> found = path.equals(TOP) || isSafe(path) ? lstat(path) : Optional.empty();
    return found.isPresent() && (folders.isPresent() || isReachable(path))
        ? found
        : Optional.empty();
  }

  private Optional<FileStat> lstat(String path) throws IOException {
    try {
      return Optional.of(FileStat.of(place(path)));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (FileSystemException e) {
      // The name of a sidecar can be too long to exist, and a file can replace an ancestor.
      if (LongPaths.bytes(path.substring(path.lastIndexOf('/') + 1)) > NAME_MAX
          || String.valueOf(e.getReason()).matches("File name too long|Not a directory")
          || !isReachable(path)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** Whether all its ancestors are directories, and none a link. */
  private boolean isReachable(String path) throws IOException {
    if (!path.equals(TOP) && !isSafe(path)) {
      return false;
    }
    String checked = depth(path) < DEEP ? TOP : parent(path);
    while (!LongPaths.fits(root.resolve(checked))) {
      checked = parent(checked);
    }
    int from =
        checked.equals(TOP) || !isRealDirectory(root.resolve(checked)) ? 0 : checked.length() + 1;
    boolean reachable = true;
    for (int end = path.indexOf('/', from);
        reachable && end >= 0;
        end = path.indexOf('/', end + 1)) {
      reachable =
          lstat(path.substring(0, end))
              .filter(stat -> stat.type() == FileStat.Type.DIRECTORY)
              .isPresent();
    }
    return reachable;
  }

  /** Only true is a proof: a refusal may lie behind a link, and a file system may ignore case. */
  private static boolean isRealDirectory(Path place) throws IOException {
    try {
      int descriptor = Libc.open(place, Libc.PATH_ONLY | Libc.DIRECTORY);
      try {
        return Files.readSymbolicLink(Libc.pathOf(descriptor)).equals(place);
      } finally {
        Libc.close(descriptor);
      }
    } catch (NoSuchFileException | AccessDeniedException e) {
      return false;
    }
  }

  private static int depth(String path) {
    return path.length() - path.replace("/", "").length() + 1;
  }

  boolean isDirectory(String path) throws IOException {
    return path.equals(TOP) || is(path, FileStat.Type.DIRECTORY);
  }

  boolean is(String path, FileStat.Type type) throws IOException {
    return stat(path).filter(stat -> stat.type() == type).isPresent();
  }

  /** The caller must not follow a link at the path itself, nor keep the result. */
  Path resolve(String path) throws IOException {
    if (!(folders.isPresent() && isSafe(path)) && !isReachable(path)) {
      throw new NoSuchFileException(root + "/" + parent(path), null, "not a directory");
    }
    return place(path);
  }

  private Path place(String path) throws IOException {
    return folders.isPresent() && !path.equals(TOP)
        ? folders.get().pin(root.resolve(path))
        : LongPaths.usable(root.resolve(path));
  }

  /** Where a link points, in the form in which a standby can create it. */
  String target(String path) throws IOException {
    return Path.of(Files.readSymbolicLink(resolve(path)).toString()).toString();
  }

  /** The paths in a directory that are not excluded; none if it is gone. */
  List<String> children(String path) throws IOException {
    List<Path> names;
    try {
      names = isReachable(path) ? LongPaths.list(root.resolve(path)) : List.of();
    } catch (NoSuchFileException | NotDirectoryException e) {
      return new ArrayList<>();
    }
    List<String> children = new ArrayList<>();
    for (Path place : names) {
      Path name = Objects.requireNonNull(place.getFileName());
      String child = child(path, name.toString());
      if (!isText(name)) {
        uncopied(child, "its name is not UTF-8; rename it");
      } else if (isTooLong(child)) {
        uncopied(
            child,
            "its path exceeds %,d bytes or %,d levels; move it up"
                .formatted(MAX_PATH_BYTES, MAX_DEPTH));
      } else if (!isExcluded(child)) {
        children.add(child);
      }
    }
    return children;
  }

  private static boolean isTooLong(String path) {
    return LongPaths.bytes(path) > MAX_PATH_BYTES || depth(path) > MAX_DEPTH;
  }

  /** Whether the name of an event concerns the replication. */
  boolean replicates(String parent, String name) throws IOException {
    String path = child(parent, name);
    if (name.indexOf(REPLACEMENT) < 0 && !isTooLong(path)) {
      return !isExcluded(path);
    }
    copied(path); // only a listing tells whether it is still there, and with which bytes
    return children(parent).contains(path)
        || (!isUncopied(path) && CFunction.ENCODING.newEncoder().canEncode(name));
  }

  private static boolean isText(Path name) {
    try {
      return name.toString().indexOf(REPLACEMENT) < 0 || Path.of(name.toString()).equals(name);
    } catch (InvalidPathException e) {
      return false;
    }
  }

  /** Notes for the status why a path does not replicate. */
  void uncopied(String path, String why) {
    uncopied.put(path, why);
  }

  SortedMap<String, String> uncopied() {
    return uncopied;
  }

  /** Returns whether another server can create the link. */
  boolean checkLink(String path) throws IOException {
    if (!isText(Files.readSymbolicLink(resolve(path)))) {
      uncopied(path, "it is a link to a name that is not UTF-8; rename that");
      return false;
    } else if (root.resolve(path).resolveSibling(target(path)).normalize().startsWith(root)) {
      copied(path);
    } else {
      uncopied(path, "it is a link out of the directory, and only the link replicates");
    }
    return true;
  }

  void unreadable(String path) {
    uncopied(path, "Marmot may not read it; change its owner, or add it to --exclude");
  }

  boolean isUncopied(String path) {
    return uncopied.containsKey(path);
  }

  /** Withdraws that. */
  void copied(String path) {
    uncopied.remove(path);
  }

  Stream<String> warnings() {
    return uncopied.entrySet().stream()
        .map(one -> "%s is not safe in a failover: %s".formatted(one.getKey(), one.getValue()));
  }

  /** Makes a file's content, or a directory's names, survive a power loss. */
  static void sync(Path path) throws IOException {
    try (FileChannel channel = FileChannel.open(path, LinkOption.NOFOLLOW_LINKS)) {
      channel.force(true);
    }
  }
}
