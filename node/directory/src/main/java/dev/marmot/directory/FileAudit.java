package dev.marmot.directory;

import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Compares a standby's paths with its manifest, and records the verdict there. */
final class FileAudit {
  /** A standby must be able to write into its directories. */
  static final int OWNER_ACCESS = 0700;

  static final int OWNER_READ_WRITE = 0600;
  private static final int OWNER_READ = 0400;
  private static final int RANGE_BYTES = 1 << 20;

  private final FileTree tree;
  private final Manifest manifest;
  private final Owners owners;
  private final FormerExclusions formerlyExcluded;
  private final BlockComparison comparison;

  /** For large files, a block that has differed. It is compared first. */
  private final Map<String, Long> differences = new HashMap<>();

  FileAudit(ReplicaParts parts) {
    this.tree = parts.tree();
    this.manifest = parts.manifest();
    this.owners = parts.owners();
    this.formerlyExcluded = parts.formerlyExcluded();
    this.comparison = new BlockComparison(parts);
  }

  /**
   * Returns whether the path differs.
   *
   * @param reread whether to read a file although it has its stamp
   */
  boolean check(String path, boolean reread) throws IOException {
    formerlyExcluded.release(path);
    Optional<FileStat> stat = accessible(path);
    Optional<Manifest.Item> found = manifest.find(path);
    if (found.isEmpty()) {
      return checkUnknown(path);
    }
    Manifest.Item item = found.get();

    boolean untouched =
        stat.isPresent()
            ? isAsLeft(item, stat.get())
            : item.status() == Manifest.Status.BEHIND && item.stamp() == FileStat.UNVERIFIED;
    boolean settled =
        switch (item.status()) {
          case CLAIMED, INTERRUPTED -> true;
          case BEHIND -> untouched;
          case RESTORED -> untouched && !reread && owners.matches(item.entry(), stat.orElseThrow());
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

  /** Takes back the access that the application has denied to Marmot's own user. */
  private Optional<FileStat> accessible(String path) throws IOException {
    Optional<FileStat> stat = tree.stat(path);
    int needed =
        switch (stat.filter(owners::isOwn)
            .filter(own -> own.uid() != 0)
            .map(FileStat::type)
            .orElse(FileStat.Type.OTHER)) {
          case DIRECTORY -> OWNER_ACCESS;
          case FILE -> OWNER_READ;
          case LINK, OTHER -> 0;
        };
    if (stat.isEmpty() || (~stat.get().mode() & needed) == 0 || tree.isExcluded(path)) {
      return stat;
    }
    Metadata.setMode(tree.resolve(path), stat.get().mode() | needed);
    return tree.stat(path);
  }

  private boolean checkUnknown(String path) throws IOException {
    if (DatabaseFiles.isSidecar(tree, path)) {
      return check(DatabaseFiles.owner(path).orElseThrow(), false);
    }
    boolean stray =
        !tree.isExcluded(path)
            && tree.stat(path).filter(stat -> stat.type() != FileStat.Type.OTHER).isPresent()
            && !formerlyExcluded.keeps(path, manifest);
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
    if (!owners.matches(entry, stat)) {
      return false;
    }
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
              && (stat.mode() == entry.getMode()
                  || (owners.isOwn(stat) && stat.mode() == (entry.getMode() | OWNER_READ)))
              // A checkpoint changes the time of a database, but no page.
              && (item.kind() == FileEntry.Kind.DATABASE
                  || stat.modified() == entry.getModifiedNanos())
              && Files.isReadable(tree.resolve(item.path()))
              && (item.kind() == FileEntry.Kind.FILE
                  || stat.length() == 0
                  || DatabaseFiles.isDatabase(tree, item.path()))
              && !hasDifferingBlock(item);
      case OTHER -> false;
    };
  }

  /** Stops at the first one. It begins at both ends, where a database changes most. */
  private boolean hasDifferingBlock(Manifest.Item item) throws IOException {
    long blocks = FileBlocks.count(item.entry());
    int range = RANGE_BYTES / item.entry().getBlockSize();
    long ranges = FileBlocks.count(blocks, range);
    if (stillDiffers(item)) {
      return true;
    }
    try (FileContent file = open(item)) {
      for (long i = 0; i < ranges; i++) {
        long from = Math.floorMod(i - 1, ranges) * range;
        long block =
            differingBlocks(item, file, from, Math.min(blocks, from + range)).nextSetBit(0);
        if (block >= 0) {
          if (ranges > 1) {
            differences.put(item.path(), block);
          }
          return true;
        }
      }
    }
    differences.remove(item.path());
    return false;
  }

  /** True only if a block of the regular file differs; it reads at most one. */
  boolean stillDiffers(Manifest.Item item) throws IOException {
    long block = differences.getOrDefault(item.path(), Long.MAX_VALUE);
    try (FileContent file = block < FileBlocks.count(item.entry()) ? open(item) : null) {
      return file != null && !differingBlocks(item, file, block, block + 1).isEmpty();
    }
  }

  FileContent open(Manifest.Item item) throws IOException {
    return FileContent.plain(tree.resolve(item.path()), item.entry().getBlockSize());
  }

  /** The blocks of an entry that a file lacks. */
  BitSet differingBlocks(Manifest.Item item, FileContent file) throws IOException {
    differences.remove(item.path());
    return differingBlocks(item, file, 0, FileBlocks.count(item.entry()));
  }

  private BitSet differingBlocks(Manifest.Item item, FileContent file, long from, long to)
      throws IOException {
    BitSet differing = comparison.differing(file, item.id(), from, to);
    if (differing.get(0) && item.kind() == FileEntry.Kind.DATABASE) {
      differing.set(
          0,
          !FileBlocks.hash(StandbyReaders.unmarked(file.read(0)))
              .equals(manifest.hash(item.id(), 0)));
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
