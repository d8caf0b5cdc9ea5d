package dev.marmot.directory;

import dev.marmot.proto.v1.FileOwner;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;

/**
 * What would not replicate safely in a directory. Immutable.
 *
 * @param files including the databases
 * @param problems by path, why a failover can lose it
 * @param slow the databases that would be read whole after each commit
 */
public record DirectoryDoctor(
    long files, long databases, long bytes, SortedMap<String, String> problems, List<String> slow) {
  /** Reads only names and headers, and changes nothing. */
  public static DirectoryDoctor examine(Path root, Exclusions excluded) throws IOException {
    Walk walk = new Walk(new FileTree(root, excluded));
    walk.visit(FileTree.TOP);
    if (walk.paths > DirectoryLimits.PATHS) {
      walk.tree.uncopied(".", DirectoryLimits.tooMany("it exceeds"));
    }
    return new DirectoryDoctor(
        walk.files, walk.databases, walk.bytes, walk.tree.uncopied(), walk.slow);
  }

  private static final class Walk {
    final FileTree tree;
    final Owners owners;
    final Set<FileOwner> met = new HashSet<>();
    final List<String> slow = new ArrayList<>();
    long paths;
    long files;
    long databases;
    long bytes;

    Walk(FileTree tree) throws IOException {
      this.owners = new Owners(Path.of(System.getProperty("java.io.tmpdir")));
      this.tree = tree;
    }

    void visit(String path) throws IOException {
      try {
        Optional<FileStat> stat = tree.stat(path);
        switch (stat.map(FileStat::type).orElse(FileStat.Type.OTHER)) {
          case DIRECTORY -> {
            for (String child : new TreeSet<>(tree.children(path))) {
              paths++;
              visit(child);
            }
          }
          case LINK -> tree.checkLink(path);
          case FILE -> visitFile(path, stat.orElseThrow());
          case OTHER -> {
            return;
          }
        }
        FileOwner owner = owners.of(tree.resolve(path), stat.orElseThrow());
        if (!path.equals(FileTree.TOP) && met.add(owner)) {
          owners.problem(owner).ifPresent(why -> tree.uncopied(path, why));
        }
      } catch (NoSuchFileException e) {
        tree.copied(path); // the running application has removed it
      } catch (AccessDeniedException e) {
        tree.unreadable(path);
      }
    }

    private void visitFile(String path, FileStat stat) throws IOException {
      long length = stat.length();
      if (DatabaseFiles.isSidecar(tree, path)) {
        return;
      }
      files++;
      bytes += length;

      if (length > DirectoryLimits.FILE_BYTES) {
        tree.uncopied(path, DirectoryLimits.tooLarge("it", DirectoryLimits.FILE_BYTES));
      }
      try (FileChannel file = FileChannel.open(tree.resolve(path), LinkOption.NOFOLLOW_LINKS)) {
        Optional<DatabaseFiles.Header> header = DatabaseFiles.Header.read(file);
        databases += header.isPresent() ? 1 : 0;
        if (length >= PathReader.LARGE_BYTES && header.isPresent() && stat.links() > 1) {
          slow.add(path);
        }
      }
    }
  }
}
