package dev.marmot.directory;

import com.dynatrace.hash4j.hashing.Hashing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** What an application would find in a directory. It uses none of the code under test. */
final class Listing {
  private Listing() {}

  static SortedMap<String, String> of(Path root, SqlProcess sqlite) throws IOException {
    SortedMap<String, String> found = new TreeMap<>();
    for (Path path : paths(root)) {
      String name = root.relativize(path).toString();
      if (Files.isSymbolicLink(path)) {
        found.put(name, "link to " + Files.readSymbolicLink(path));
      } else if (Files.isDirectory(path)) {
        found.put(name, "directory " + Files.getPosixFilePermissions(path).size());
      } else if (!name.matches(".*\\.db-(wal|shm|journal)")) {
        found.put(name, file(path, sqlite));
      }
    }
    return found;
  }

  /** Everything below a directory, parents first. */
  static List<Path> paths(Path root) throws IOException {
    try (Stream<Path> paths = Files.walk(root)) {
      return paths.filter(path -> !path.equals(root)).sorted().toList();
    }
  }

  private static String file(Path path, SqlProcess sqlite) throws IOException {
    String mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    if (!path.toString().endsWith(".db")) {
      return mode + " " + Files.getLastModifiedTime(path) + " " + hash(Files.readAllBytes(path));
    }
    boolean logged = Files.exists(Path.of(path + "-wal"));
    return mode + " " + (logged ? sqlite.hash(path) : hash(Files.readAllBytes(path)));
  }

  static String hash(byte[] bytes) {
    return bytes.length
        + " bytes "
        + Long.toHexString(Hashing.komihash5_0().hashBytesToLong(bytes));
  }

  static void delete(Path path) throws IOException {
    if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
      List<Path> below = new ArrayList<>(paths(path));
      Collections.reverse(below);
      for (Path one : below) {
        Files.delete(one);
      }
    }
    Files.deleteIfExists(path);
  }
}
