package dev.marmot.directory;

import dev.marmot.proto.v1.FileEntry;
import dev.marmot.raft.file.FileTrees;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * An empty directory that is filled from a backup. It may be a mount point, so the files are
 * prepared in a subdirectory. While that exists, no node starts on the directory. Confined to one
 * thread.
 */
public final class RestoreTarget implements Closeable {
  private static final String STAGING = ".marmot-restore";
  private static final Exclusions NONE = new Exclusions(List.of());
  private final Path root;
  private final Path staging;
  private final boolean created;
  private boolean placing;

  /** Creates it if need be, and fails unless it is empty. */
  public RestoreTarget(Path directory) throws IOException {
    if (!isEmpty(directory)) {
      throw new IOException(
          "cannot restore to %s: it is not an empty directory; give another path, or move it away"
              .formatted(directory));
    }
    this.created = !Files.exists(directory);
    this.root = Files.createDirectories(directory).toRealPath();
    this.staging = root.resolve(STAGING);
    FileTrees.delete(staging);
    Restorer.setMode(Files.createDirectory(staging), FileAudit.OWNER_ACCESS);
    FileTree.sync(root);
  }

  /** Whether it is missing, or holds nothing of an application. */
  public static boolean isEmpty(Path directory) throws IOException {
    return !Files.exists(directory)
        || (Files.isDirectory(directory)
            && new FileTree(directory, NONE)
                .children(FileTree.TOP).stream().allMatch(STAGING::equals));
  }

  /** Whether a restore into it has broken off, or is under way. */
  public static boolean isUnfinished(Path directory) {
    return Files.exists(directory.resolve(STAGING));
  }

  /** Where a backup can be downloaded to. */
  public Path scratchFile() {
    return staging.resolve("backup.db");
  }

  /**
   * Writes the files of a backup that has been inspected or sealed. They get the directory's owner
   * if root does so.
   */
  public void fill(BackupFile backup) throws IOException {
    FileTree tree = new FileTree(Files.createDirectory(staging.resolve("files")), NONE);
    Map<String, Object> owner =
        Files.getAttribute(staging, "unix:uid").equals(0)
            ? Files.readAttributes(root, "unix:uid,gid")
            : Map.of();
    List<Path> directories = new ArrayList<>();
    backup.visit(
        items -> {
          try (OpenFiles written = new OpenFiles()) {
            for (BackupFile.Item item : items) {
              Path place = tree.resolve(item.entry().getPath());
              write(backup, item, place, written);
              for (Map.Entry<String, Object> id : owner.entrySet()) {
                Files.setAttribute(
                    place, "unix:" + id.getKey(), id.getValue(), LinkOption.NOFOLLOW_LINKS);
              }
              if (item.entry().getKind() == FileEntry.Kind.DIRECTORY) {
                directories.add(place);
              }
            }
            written.sync();
          }
        });
    for (Path directory : directories) {
      FileTree.sync(directory);
    }
    placing = true;
    for (String name : tree.children(FileTree.TOP)) {
      Files.move(tree.resolve(name), root.resolve(name));
    }
    FileTree.sync(root);
    FileTrees.delete(staging);
    FileTree.sync(root);
  }

  /** Never follows a link: each call creates its path, and fails if that exists. */
  private static void write(BackupFile backup, BackupFile.Item item, Path place, OpenFiles written)
      throws IOException {
    FileEntry entry = item.entry();
    if (entry.getKind() == FileEntry.Kind.LINK) {
      Files.createSymbolicLink(place, Path.of(entry.getTarget()));
    } else if (entry.getKind() == FileEntry.Kind.DIRECTORY) {
      Restorer.setMode(Files.createDirectory(place), entry.getMode() | FileAudit.OWNER_ACCESS);
    } else {
      FileChannel file = written.open(Files.createFile(place));
      for (long number = 0; number < FileBlocks.count(entry); number++) {
        FileBlocks.write(
            file, number * entry.getBlockSize(), ByteBuffer.wrap(backup.block(item, number)));
      }
      Restorer.setMetadata(place, entry);
    }
  }

  /** Leaves nothing behind of a restore that has failed before its first file was in place. */
  @Override
  public void close() throws IOException {
    if (!placing) {
      FileTrees.delete(staging);
      if (created) {
        Files.delete(root);
      }
    }
  }
}
