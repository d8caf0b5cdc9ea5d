package dev.marmot.directory;

import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.util.BitSet;
import java.util.Optional;

/** Compares a standby's paths with its manifest, and records the verdict there. */
final class FileAudit {
  /** A standby must be able to write into its directories. */
  static final int OWNER_ACCESS = 0700;

  private final FileTree tree;
  private final Manifest manifest;

  FileAudit(FileTree tree, Manifest manifest) {
    this.tree = tree;
    this.manifest = manifest;
  }

  /**
   * Returns whether the path differs.
   *
   * @param reread whether to read a file although it has its stamp
   */
  boolean check(String path, boolean reread) throws IOException {
    Optional<Manifest.Item> found = manifest.find(path);
    if (found.isEmpty()) {
      return checkUnknown(path);
    }
    Manifest.Item item = found.get();
    Optional<FileStat> stat = tree.stat(path);
    boolean untouched =
        stat.isPresent()
            ? isAsLeft(item, stat.get())
            : item.status() == Manifest.Status.BEHIND && item.stamp() == FileStat.UNVERIFIED;
    boolean settled =
        switch (item.status()) {
          case CLAIMED, INTERRUPTED -> true;
          case BEHIND -> untouched;
          case RESTORED -> untouched && !reread;
          case DIFFERING -> false;
        };
    if (settled) {
      return false;
    } else if (!matches(item)) {
      manifest.status(item.id(), Manifest.Status.DIFFERING);
      return true;
    }
    adopt(item);
    return false;
  }

  private boolean checkUnknown(String path) throws IOException {
    if (DatabaseFiles.isSidecar(tree, path)) {
      return check(DatabaseFiles.owner(path).orElseThrow(), false);
    }
    boolean stray =
        !tree.isExcluded(path)
            && tree.stat(path).filter(stat -> stat.type() != FileStat.Type.OTHER).isPresent();
    if (stray) {
      manifest.addStray(path);
    }
    return stray;
  }

  /** Whether a path is unchanged since this node verified it. */
  boolean isAsLeft(Manifest.Item item, FileStat stat) throws IOException {
    // A former primary may have a directory that the application has made read-only.
    boolean closed = stat.type() == FileStat.Type.DIRECTORY && (~stat.mode() & OWNER_ACCESS) != 0;
    return item.stamp() == stat.stamp()
        && !closed
        && !DatabaseFiles.hasSidecarPages(tree, item.path());
  }

  private boolean matches(Manifest.Item item) throws IOException {
    FileEntry entry = item.entry();
    boolean recovered = DatabaseFiles.recover(tree, item.path());
    Optional<FileStat> found = tree.stat(item.path());
    if (found.isEmpty()) {
      return item.kind() == FileEntry.Kind.REMOVED;
    }
    FileStat stat = found.get();
    return switch (stat.type()) {
      case DIRECTORY ->
          item.kind() == FileEntry.Kind.DIRECTORY
              && stat.mode() == (entry.getMode() | OWNER_ACCESS);
      case LINK ->
          item.kind() == FileEntry.Kind.LINK && tree.target(item.path()).equals(entry.getTarget());
      case FILE ->
          recovered
              && FileBlocks.hasContent(entry)
              && stat.length() == entry.getLength()
              && stat.mode() == entry.getMode()
              // A checkpoint changes the time of a database, but no page.
              && (item.kind() == FileEntry.Kind.DATABASE
                  || stat.modified() == entry.getModifiedNanos())
              && differingBlocks(item).isEmpty();
      case OTHER -> false;
    };
  }

  /** The blocks of an entry that the regular file at its path lacks. */
  BitSet differingBlocks(Manifest.Item item) throws IOException {
    BitSet differing = new BitSet();
    try (FileContent file =
        FileContent.plain(tree.resolve(item.path()), item.entry().getBlockSize())) {
      for (int block = 0; block < FileBlocks.count(item.entry()); block++) {
        differing.set(
            block, !FileBlocks.hash(file.read(block)).equals(manifest.hash(item.id(), block)));
      }
    }
    return differing;
  }

  /** A stamp vouches for the content also after a power loss, so the file is synced first. */
  private void adopt(Manifest.Item item) throws IOException {
    if (item.kind() == FileEntry.Kind.REMOVED) {
      manifest.forget(item.id());
      return;
    } else if (FileBlocks.hasContent(item.entry())) {
      FileTree.sync(tree.resolve(item.path()));
    }
    manifest.restored(item.id(), FileStat.of(tree.resolve(item.path())).stamp());
  }
}
