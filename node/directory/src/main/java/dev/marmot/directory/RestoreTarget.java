package dev.marmot.directory;

import dev.marmot.proto.v1.FileEntry;
import dev.marmot.proto.v1.FileOwner;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An empty directory that is filled from a backup. It may be a mount point, so the files are
 * prepared in a subdirectory. While that exists, no node starts on the directory. Confined to one
 * thread.
 */
public final class RestoreTarget implements Closeable {
  private static final Logger log = LoggerFactory.getLogger(RestoreTarget.class);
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
    LongPaths.delete(staging);
    // A chmod would clear the set-group-ID bit, through which the files inherit their group.
    Files.createDirectory(
        staging,
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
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
   * Writes the files of a backup that has been inspected or sealed. If the operator has prepared
   * the directory for another user, that one replaces the owner of the backup's directory.
   */
  public void fill(BackupFile backup) throws IOException {
    FileTree tree = new FileTree(Files.createDirectory(staging.resolve("files")), NONE);
    Owners owners = new Owners(staging);
    FileStat found = FileStat.of(root);
    FileOwner present = owners.of(root, found);
    Optional<Integer> replaced =
        backup
            .top()
            .map(FileEntry::getOwner)
            .filter(top -> !created && found.uid() != 0 && !top.getUser().equals(present.getUser()))
            .map(FileOwner::getUid);
    UnaryOperator<FileEntry> owned =
        entry ->
            entry.hasOwner() && !replaced.equals(Optional.of(entry.getOwner().getUid()))
                ? entry
                : entry.toBuilder().setOwner(present.toBuilder().setOwn(true)).build();
    List<String> directories = new ArrayList<>();
    backup.visit(
        items -> {
          try (OpenFiles written = new OpenFiles()) {
            for (BackupFile.Item item : items) {
              Path place = tree.resolve(item.entry().getPath());
              write(backup, item, place, written);
              Metadata.set(place, owned.apply(item.entry()), owners);
              if (item.entry().getKind() == FileEntry.Kind.DIRECTORY) {
                directories.add(item.entry().getPath());
              }
            }
            written.sync();
          }
        });
    for (String directory : directories) {
      FileTree.sync(tree.resolve(directory));
    }
    owners.warnings().forEach(log::warn);
    placing = true;
    for (String name : tree.children(FileTree.TOP)) {
      Files.move(tree.resolve(name), root.resolve(name));
    }
    if (backup.top().isPresent() && owners.controls(root, found)) {
      Metadata.set(root, owned.apply(backup.top().get()), owners);
    }
    FileTree.sync(root);
    LongPaths.delete(staging);
    FileTree.sync(root);
  }

  /** Never follows a link: each call creates its path, and fails if that exists. */
  private static void write(BackupFile backup, BackupFile.Item item, Path place, OpenFiles written)
      throws IOException {
    FileEntry entry = item.entry();
    if (entry.getKind() == FileEntry.Kind.LINK) {
      Files.createSymbolicLink(place, Path.of(entry.getTarget()));
    } else if (entry.getKind() == FileEntry.Kind.DIRECTORY) {
      Files.createDirectory(place);
    } else {
      FileChannel file = written.open(Files.createFile(place));
      for (long number = 0; number < FileBlocks.count(entry); number++) {
        SparseFiles.write(
            file,
            place,
            number * entry.getBlockSize(),
            ByteBuffer.wrap(backup.block(item, number)));
      }
      SparseFiles.extend(file, entry.getLength());
    }
  }

  /** Leaves nothing behind of a restore that has failed before its first file was in place. */
  @Override
  public void close() throws IOException {
    if (!placing) {
      LongPaths.delete(staging);
      if (created) {
        Files.delete(root);
      }
    }
  }
}
