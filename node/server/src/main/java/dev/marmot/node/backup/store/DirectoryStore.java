package dev.marmot.node.backup.store;

import dev.marmot.sqlite.file.db.WalSync;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A store in a directory of this machine, which may be mounted from elsewhere. Immutable. */
record DirectoryStore(Path root) implements ObjectStore {
  private static final int DEPTH = 5;

  @Override
  public void put(String name, Path file) throws IOException {
    Path next = root.resolve(name + UNFINISHED);
    Files.createDirectories(next.resolveSibling(""));
    Files.copy(file, next, StandardCopyOption.REPLACE_EXISTING);
    WalSync.force(next);
    Files.move(next, root.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    for (Path above = next.getParent();
        above != null && above.startsWith(root);
        above = above.getParent()) {
      WalSync.force(above);
    }
  }

  @Override
  public Path get(List<String> names, Path scratch) {
    return root;
  }

  @Override
  public Map<String, Long> list() throws IOException {
    Map<String, Long> sizes = new TreeMap<>();
    if (!Files.notExists(root)) {
      list(root, DEPTH, sizes);
    }
    return sizes;
  }

  /**
   * Others write and delete meanwhile, and the root of a disk has a directory that only its owner
   * may read.
   */
  private void list(Path directory, int depth, Map<String, Long> sizes) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        try {
          BasicFileAttributes found = Files.readAttributes(file, BasicFileAttributes.class);
          if (!found.isDirectory()) {
            sizes.put(root.relativize(file).toString(), found.size());
          } else if (depth > 1 && !file.endsWith("lost+found")) {
            list(file, depth - 1, sizes);
          }
        } catch (NoSuchFileException e) {
          // it has just been pruned or renamed
        }
      }
    } catch (DirectoryIteratorException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  @Override
  public boolean isFolder() {
    return true;
  }

  @Override
  public void checkUnused() throws IOException {
    if (!Files.isDirectory(root)) {
      throw new IOException("there is no such directory; check the path");
    }
    try (Stream<Path> files = Files.list(root)) {
      if (files.anyMatch(file -> !file.endsWith("lost+found"))) {
        throw new IOException(
            "the directory has other files, and no stored snapshots; give the directory of --snapshot-store");
      }
    }
  }

  @Override
  public void delete(List<String> names) throws IOException {
    for (String name : names) {
      Files.deleteIfExists(root.resolve(name));
    }
  }

  @Override
  public void removeEmptyFolders(String folder) throws IOException {
    try (Stream<Path> paths = Files.walk(root.resolve(folder))) {
      for (Path path :
          paths.filter(Files::isDirectory).sorted(Comparator.reverseOrder()).toList()) {
        var unused = path.toFile().delete(); // fails unless it is empty
      }
    }
  }

  @Override
  public String toString() {
    return root.toString();
  }
}
