package dev.marmot.node.control.local;

import dev.marmot.raft.file.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Where the nodes on this machine keep their files. Immutable.
 *
 * @param file name of each node's SQLite file
 * @param temporary whether it may be deleted at the end
 */
public record LocalFolder(Path directory, String file, boolean temporary) {
  /**
   * Makes a directory; one that is given must be empty, so that nothing of the user's is touched.
   */
  public static LocalFolder create(Optional<Path> given, String file) throws IOException {
    if (given.isEmpty()) {
      return new LocalFolder(Files.createTempDirectory("marmot-"), file, true);
    }
    Path directory = Files.createDirectories(given.get().toAbsolutePath().normalize());
    try (Stream<Path> entries = Files.list(directory)) {
      if (entries.findAny().isPresent()) {
        throw new IllegalStateException(
            "cannot use " + directory + ": it is not empty; choose an empty or new directory");
      }
    }
    return new LocalFolder(directory, file, false);
  }

  /** Makes the directory of a node, and returns where its SQLite file belongs. */
  public Path createNode(int node) throws IOException {
    return Files.createDirectories(nodeDirectory(node)).resolve(file);
  }

  public Path nodeDirectory(int node) {
    return directory.resolve("n" + node);
  }

  public Path database(int node) {
    return nodeDirectory(node).resolve(file);
  }

  public Path log(int node) {
    return nodeDirectory(node).resolve("node.log");
  }

  public void deleteIfTemporary() throws IOException {
    if (temporary) {
      FileTrees.delete(directory);
    }
  }
}
