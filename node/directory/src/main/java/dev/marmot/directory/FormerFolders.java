package dev.marmot.directory;

import dev.marmot.proto.v1.DataChanges;
import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Examines and deletes what is set aside, which may have paths of any length. Stateless. */
public final class FormerFolders {
  private static final Logger log = LoggerFactory.getLogger(FormerFolders.class);

  private FormerFolders() {}

  /** The bytes of a file, or of all files below a folder. */
  public static long size(Path top) throws IOException {
    long bytes = 0;
    for (Deque<Path> left = new ArrayDeque<>(List.of(top)); !left.isEmpty(); ) {
      Path path = left.removeLast();
      try {
        FileStat stat = FileStat.of(LongPaths.usable(path));
        if (stat.type() == FileStat.Type.DIRECTORY) {
          left.addAll(LongPaths.list(path));
        } else {
          bytes += stat.length();
        }
      } catch (NoSuchFileException | AccessDeniedException e) {
        log.atDebug().setCause(e).log("a path that is set aside is not counted");
      }
    }
    return bytes;
  }

  public static void delete(Path path) throws IOException {
    LongPaths.delete(path);
  }

  /** The files and links in a folder that the manifest lacks, or has with other content. */
  static DataChanges compare(Path folder, Manifest manifest) throws IOException {
    FileTree tree = new FileTree(folder, new Exclusions(List.of()));
    DataChanges.Builder changes = DataChanges.newBuilder();
    for (Queue<String> left = new PriorityQueue<>(tree.children(FileTree.TOP)); !left.isEmpty(); ) {
      String path = left.remove();
      Optional<Manifest.Item> known =
          manifest.find(path).filter(item -> item.kind() != FileEntry.Kind.REMOVED);
      if (tree.isDirectory(path)) {
        left.addAll(tree.children(path));
      } else if (!DatabaseFiles.isSidecar(tree, path)
          && (known.isEmpty() || !isEqual(tree, known.get(), manifest))) {
        BackupDifference.count(changes, path, known.isEmpty(), false);
      }
    }
    tree.uncopied().keySet().forEach(path -> BackupDifference.count(changes, path, true, false));
    return changes.build();
  }

  private static boolean isEqual(FileTree tree, Manifest.Item known, Manifest manifest)
      throws IOException {
    if (!tree.is(known.path(), FileStat.Type.FILE)) {
      return tree.is(known.path(), FileStat.Type.LINK)
          && tree.target(known.path()).equals(known.entry().getTarget());
    }
    try (FileContent content = FileContent.open(tree, known.path())) {
      boolean equal =
          FileBlocks.hasContent(known.entry()) && content.length() == known.entry().getLength();
      for (long block = 0; equal && block < content.blocks(); block++) {
        equal = FileBlocks.hash(content.read(block)).equals(manifest.hash(known.id(), block));
      }
      return equal;
    }
  }
}
