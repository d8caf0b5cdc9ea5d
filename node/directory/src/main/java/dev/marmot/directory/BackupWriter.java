package dev.marmot.directory;

import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the primary's directory the files of a backup, as an application would. It replaces and
 * removes only what has replicated.
 */
final class BackupWriter {
  private static final Logger log = LoggerFactory.getLogger(BackupWriter.class);

  /** Cuts are made between two steps. */
  private static final long STEP_BYTES = 32 << 20;

  private static final long CLOSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final BackupDifference difference;
  private final FileTree tree;
  private final Owners owners;
  private final RestoredFiles restored;
  private long done;

  /** Of the copy that will replace the next path. */
  private long nextBlock;

  BackupWriter(BackupDifference difference, FileTree tree, Owners owners) {
    this.difference = difference;
    this.tree = tree;
    this.owners = owners;
    this.restored = new RestoredFiles(difference, tree);
  }

  /** Returns whether all is written. */
  boolean step() throws IOException {
    long end = difference.writtenBytes() + STEP_BYTES;
    List<BackupDifference.Change> changes = difference.after(done);
    for (BackupDifference.Change change : changes) {
      if (change.removes()) {
        remove(change.path());
      } else if (!write(change, end)) {
        break;
      }
      restored.note(change);
      done = change.number();
    }
    difference.backup().sql().commit();
    return changes.isEmpty();
  }

  /** Returns false if it needs another step. */
  private boolean write(BackupDifference.Change change, long end) throws IOException {
    FileEntry entry = change.wanted().entry();
    String path = change.path();
    if (!entry.hasOwner()) {
      Path parent = tree.resolve(FileTree.parent(path));
      entry =
          entry.toBuilder()
              .setOwner(
                  change.present().hasOwner()
                      ? change.present().getOwner()
                      : owners.of(parent, FileStat.of(parent)))
              .build();
    }
    if (change.changesContent()) {
      if (change.adds() && tree.is(path, FileStat.Type.FILE)) {
        throw new IOException(path + " has not replicated, so no backup has it; move it away");
      }
      String copy = FileTree.child(FileTree.parent(path), Exclusions.COPY);
      if (!prepare(change.wanted(), copy, end)) {
        return false;
      }
      if (change.present().getKind() == FileEntry.Kind.DIRECTORY) {
        for (String below : difference.below(path)) {
          remove(below);
        }
      }
      remove(path);
      Files.move(tree.resolve(copy), tree.resolve(path), StandardCopyOption.ATOMIC_MOVE);
      DatabaseFiles.deleteSidecars(tree, path); // those of a database that was deleted
    } else if (entry.getKind() != FileEntry.Kind.LINK && tree.is(path, FileStat.Type.LINK)) {
      throw new IOException(path + " has changed during the restore");
    }
    Metadata.set(tree.resolve(path), entry, owners);
    return true;
  }

  private boolean prepare(BackupFile.Item item, String copy, long end) throws IOException {
    FileEntry entry = item.entry();
    Path place = tree.resolve(copy);
    if (nextBlock == 0) {
      Files.deleteIfExists(place);
      switch (entry.getKind()) {
        case DIRECTORY -> Files.createDirectory(place);
        case LINK -> Files.createSymbolicLink(place, Path.of(entry.getTarget()));
        default ->
            Files.createFile(
                place,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      }
    }
    if (FileBlocks.hasContent(entry)) {
      try (FileChannel file =
          FileChannel.open(place, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
        for (; nextBlock < FileBlocks.count(entry); nextBlock++) {
          if (difference.writtenBytes() >= end) {
            return false;
          }
          long offset = nextBlock * entry.getBlockSize();
          SparseFiles.write(
              file, place, offset, ByteBuffer.wrap(difference.backup().block(item, nextBlock)));
          difference.written.addAndGet(Math.min(entry.getBlockSize(), entry.getLength() - offset));
        }
        SparseFiles.extend(file, entry.getLength());
      }
    }
    nextBlock = 0;
    return true;
  }

  /** A connection in WAL mode would go on committing to the deleted file, without an error. */
  private void awaitClosed(String path) throws IOException {
    if (!DatabaseFiles.isDatabase(tree, path)) {
      return;
    }
    long start = System.nanoTime();
    try (FileLocks locks = new FileLocks(tree.resolve(path), false)) {
      while (locks.isOpenElsewhere()) {
        if (System.nanoTime() - start > CLOSE_NANOS) {
          throw new IOException(
              "another process has the database %s open, and its next commits would be lost; stop that process"
                  .formatted(path));
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1)); // nothing announces a close
      }
    }
  }

  private void remove(String path) throws IOException {
    if (tree.isDirectory(path)) {
      Files.deleteIfExists(tree.resolve(FileTree.child(path, Exclusions.COPY)));
    }
    awaitClosed(path);
    DatabaseFiles.deleteSidecars(tree, path);
    try {
      if (tree.stat(path).isPresent()) {
        Files.delete(tree.resolve(path));
      }
    } catch (DirectoryNotEmptyException e) {
      log.atInfo()
          .addKeyValue("path", path)
          .log("keeping a directory with files that do not replicate");
    }
  }
}
