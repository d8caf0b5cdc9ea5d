package dev.marmot.directory;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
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

  private final Path root;
  private final Exclusions excluded;
  private final Object identity;
  private final SortedMap<String, String> uncopied = new TreeMap<>();

  /** The file system on which each directory was first seen. */
  private final Map<String, Object> devices = new HashMap<>();

  FileTree(Path root, Exclusions excluded) throws IOException {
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
    devices.putIfAbsent(directory, device(directory));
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
    return path.indexOf(0) < 0
        && Stream.of(path.split("/", -1))
            .noneMatch(name -> name.isEmpty() || name.equals(".") || name.equals(".."));
  }

  boolean isExcluded(String path) {
    return excluded.match(path);
  }

  /** Empty if it does not exist, or one of its ancestors is no directory. */
  Optional<FileStat> stat(String path) throws IOException {
    if (!path.equals(TOP) && (!isSafe(path) || !isDirectory(parent(path)))) {
      return Optional.empty();
    }
    try {
      return Optional.of(FileStat.of(root.resolve(path)));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (FileSystemException e) {
      if (path.equals(TOP) || isDirectory(parent(path))) {
        throw e;
      }
      return Optional.empty(); // a file has just replaced an ancestor
    }
  }

  boolean isDirectory(String path) throws IOException {
    return path.equals(TOP) || is(path, FileStat.Type.DIRECTORY);
  }

  boolean is(String path, FileStat.Type type) throws IOException {
    return stat(path).filter(stat -> stat.type() == type).isPresent();
  }

  /** The caller must not follow a link at the path itself. */
  Path resolve(String path) throws IOException {
    if (!path.equals(TOP) && (!isSafe(path) || !isDirectory(parent(path)))) {
      throw new NoSuchFileException(root + "/" + parent(path), null, "not a directory");
    }
    return root.resolve(path);
  }

  /** Where a link points, in the form in which a standby can create it. */
  String target(String path) throws IOException {
    return Path.of(Files.readSymbolicLink(resolve(path)).toString()).toString();
  }

  /** The paths in a directory that are not excluded; none if it is gone. */
  List<String> children(String path) throws IOException {
    List<String> children = new ArrayList<>();
    try (DirectoryStream<Path> names = Files.newDirectoryStream(resolve(path))) {
      for (Path name : names) {
        pathOf(path, name.getFileName()).ifPresent(children::add);
      }
    } catch (NoSuchFileException | NotDirectoryException e) {
      return List.of();
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
    return children;
  }

  /** Empty if it is excluded, or its name is not text. */
  Optional<String> pathOf(String parent, Path name) {
    String path = child(parent, name.toString());
    if (!isText(name)) {
      if (Files.exists(root.resolve(parent).resolve(name), LinkOption.NOFOLLOW_LINKS)) {
        uncopied(path, "its name is not UTF-8; rename it");
      } else {
        copied(path);
      }
      return Optional.empty();
    }
    return Optional.of(path).filter(found -> !isExcluded(found));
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

  void checkLink(String path) throws IOException {
    if (!isText(Files.readSymbolicLink(resolve(path)))) {
      uncopied(path, "it is a link to a name that is not UTF-8; rename that");
    } else if (resolve(path).resolveSibling(target(path)).normalize().startsWith(root)) {
      copied(path);
    } else {
      uncopied(path, "it is a link out of the directory, and only the link replicates");
    }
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
