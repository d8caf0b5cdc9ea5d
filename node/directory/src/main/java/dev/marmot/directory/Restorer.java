package dev.marmot.directory;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Makes a standby's files equal to its manifest. It first claims paths durably, so that a later
 * process can tell its broken writes from data that the cluster has not seen.
 */
final class Restorer {
  private static final int PATHS_PER_PASS = 256;
  private static final int BYTES_PER_PASS = 8 << 20;

  /** What a block of zeros counts towards that. */
  private static final int HOLE_BYTES = 2 << 10;

  private final FileTree tree;
  private final Manifest manifest;
  private final FileAudit audit;
  private final UnseenFiles aside;
  private final Pieces pieces;
  private final StagedFiles staged;
  private final BlockFetcher fetcher;
  private final Owners owners;
  private final StandbyReaders readers;
  private final FileMover mover;

  /** The directories whose names this pass has changed. */
  private final Set<String> renamed = new HashSet<>();

  private int budget;
  private boolean progress;

  Restorer(
      ReplicaParts parts,
      FileAudit audit,
      UnseenFiles aside,
      Pieces pieces,
      StagedFiles staged,
      StandbyReaders readers) {
    this.tree = parts.tree();
    this.manifest = parts.manifest();
    this.audit = audit;
    this.aside = aside;
    this.pieces = pieces;
    this.staged = staged;
    this.fetcher = new BlockFetcher(parts);
    this.owners = parts.owners();
    this.readers = readers;
    this.mover = new FileMover(parts, audit, readers);
  }

  /** Writes some paths; returns whether it got further. */
  boolean pass() throws IOException {
    if (mover.stage()) {
      return true;
    }
    List<Manifest.Item> items =
        fetcher.isWaiting() ? List.of() : manifest.unrestored(PATHS_PER_PASS);
    if (items.isEmpty()) {
      return false;
    }
    for (Manifest.Item item : items) {
      if (item.status() != Manifest.Status.CLAIMED) {
        claim(item);
      }
    }
    manifest.sync();
    budget = BYTES_PER_PASS;
    progress = false;
    try (OpenFiles written = new OpenFiles()) {
      for (int i = 0; i < items.size() && budget > 0 && !fetcher.isFull(); i++) {
        write(items.get(i), written);
      }
      fetcher.ask();
      written.sync();
    }
    for (String directory : renamed) {
      if (tree.isDirectory(directory)) {
        FileTree.sync(tree.resolve(directory));
      }
    }
    renamed.clear();
    manifest.commit();
    if (manifest.isRestored()) {
      pieces.forget();
      mover.cleanUp();
    }
    return progress;
  }

  private void claim(Manifest.Item item) throws IOException {
    boolean replaced = mover.hasFile(item);
    Optional<FileStat> stat = tree.stat(item.path());
    if (stat.isPresent() && item.status() == Manifest.Status.INTERRUPTED) {
      Files.deleteIfExists(copyOf(item.path()));
    }
    if (stat.isPresent()
        && (item.status() == Manifest.Status.DIFFERING || !audit.isAsLeft(item, stat.get()))) {
      examine(item, stat.get(), replaced);
    }
    if (!replaced && !tree.is(item.path(), FileStat.Type.FILE)) {
      manifest.missAll(item.id());
    }
    manifest.status(item.id(), Manifest.Status.CLAIMED);
  }

  /** Sets aside whatever this node has not written itself. A directory waits for its removal. */
  private void examine(Manifest.Item item, FileStat stat, boolean replaced) throws IOException {
    String path = item.path();
    boolean interrupted = item.status() == Manifest.Status.INTERRUPTED;
    if (stat.type() == FileStat.Type.FILE && !Files.isReadable(tree.resolve(path))) {
      aside.move(path);
    } else if (stat.type() == FileStat.Type.FILE
        && FileBlocks.hasContent(item.entry())
        && !replaced) {
      examineBlocks(item, interrupted);
    } else if (stat.type() != FileStat.Type.DIRECTORY
        && !interrupted
        && !(stat.type() == FileStat.Type.LINK
            && tree.target(path).equals(item.entry().getTarget()))) {
      if (DatabaseFiles.recover(tree, path)) {
        deleteSidecars(path);
      } else {
        moveSidecars(path);
      }
      aside.move(path);
    }
  }

  private void examineBlocks(Manifest.Item item, boolean interrupted) throws IOException {
    boolean recovered = DatabaseFiles.recover(tree, item.path());
    boolean copied =
        !recovered
            || (!interrupted
                && (Files.size(tree.resolve(item.path())) != item.entry().getLength()
                    || audit.stillDiffers(item)));
    BitSet differing = new BitSet();
    if (copied) {
      aside.copy(
          item.path(),
          item.entry().getBlockSize(),
          file -> differing.or(audit.differingBlocks(item, file)));
    } else {
      try (FileContent file = audit.open(item)) {
        differing.or(audit.differingBlocks(item, file));
      }
    }
    boolean surprise = manifest.missOnly(item.id(), differing);
    if (!copied && (interrupted ? surprise : !differing.isEmpty())) {
      aside.copy(item.path(), FileBlocks.FILE_BLOCK_BYTES, file -> {});
    }
    if (!recovered) {
      moveSidecars(item.path());
    }
  }

  private void moveSidecars(String path) throws IOException {
    for (String suffix : DatabaseFiles.SUFFIXES) {
      if (tree.is(path + suffix, FileStat.Type.FILE)) {
        aside.move(path + suffix);
      }
    }
  }

  /** See {@link DatabaseFiles#deleteSidecars}. */
  private void deleteSidecars(String path) throws IOException {
    if (DatabaseFiles.deleteSidecars(tree, path)) {
      renamed.add(FileTree.parent(path));
    }
  }

  private void write(Manifest.Item item, OpenFiles written) throws IOException {
    String path = item.path();
    if (FileBlocks.hasContent(item.entry())) {
      boolean inHole = true;
      while (inHole && budget > 0) {
        inHole = writeFile(item, written);
      }
      return;
    }
    progress = true;
    if (item.kind() != FileEntry.Kind.DIRECTORY || !tree.isDirectory(path)) {
      remove(path);
    }
    if (item.kind() == FileEntry.Kind.REMOVED) {
      manifest.forget(item.id());
      return;
    }
    Path place = tree.resolve(path);
    if (item.kind() == FileEntry.Kind.LINK) {
      Files.createSymbolicLink(place, Path.of(item.entry().getTarget()));
    } else {
      Files.createDirectories(place);
    }
    Metadata.set(place, item.entry(), owners);
    manifest.restored(item.id(), FileStat.of(place).stamp());
  }

  private void remove(String path) throws IOException {
    readers.unlock(path);
    renamed.add(FileTree.parent(path));
    if (tree.stat(path).isPresent()) {
      deleteSidecars(path);
      try {
        Files.delete(tree.resolve(path));
      } catch (DirectoryNotEmptyException e) {
        aside.move(path);
      }
    }
  }

  /** Returns whether more is missing, and it has only written zeros. */
  private boolean writeFile(Manifest.Item item, OpenFiles written) throws IOException {
    FileEntry entry = item.entry();
    if (mover.hasFile(item)) {
      remove(item.path());
      mover.place(item);
    } else if (!tree.is(item.path(), FileStat.Type.FILE)) {
      manifest.missAll(item.id());
    }
    if (!placeStaged(item)) {
      return false;
    }
    int most = BYTES_PER_PASS / entry.getBlockSize();
    List<Manifest.Missing> missing = manifest.missing(item.id(), most);
    SortedMap<Long, ByteString> blocks = gather(item, missing);
    if ((blocks.isEmpty() && !missing.isEmpty()) || !prepareFile(item)) {
      return false;
    }
    progress = true;
    boolean complete = blocks.size() == missing.size() && missing.size() < most;
    boolean hole = missing.stream().allMatch(block -> block.hash().equals(FileBlocks.ZEROS_HASH));
    boolean database = item.kind() == FileEntry.Kind.DATABASE;
    Path place = tree.resolve(item.path());
    FileChannel file = written.open(place);
    if (database) {
      StandbyReaders.mark(file, false);
      blocks.computeIfPresent(0L, (first, page) -> StandbyReaders.marked(page));
    }
    for (Map.Entry<Long, ByteString> block : blocks.entrySet()) {
      long offset = block.getKey() * entry.getBlockSize();
      if (database) {
        FileBlocks.write(file, offset, block.getValue().asReadOnlyByteBuffer());
      } else {
        SparseFiles.write(file, place, offset, block.getValue().asReadOnlyByteBuffer());
      }
      manifest.found(item.id(), block.getKey());
      budget -= hole ? HOLE_BYTES : block.getValue().size();
    }
    if (!blocks.isEmpty()) {
      SparseFiles.extend(
          file, Math.min(entry.getLength(), (blocks.lastKey() + 1) * entry.getBlockSize()));
    }
    if (complete) {
      file.truncate(entry.getLength());
      if (database) {
        StandbyReaders.mark(file, true);
      }
      Metadata.set(place, entry, owners);
      manifest.restored(item.id(), FileStat.of(place).stamp());
      readers.unlock(item.path());
    }
    return hole && !complete;
  }

  /** Renames a staged file into place if it is all of the file. False while it is verified. */
  private boolean placeStaged(Manifest.Item item) throws IOException {
    StagedFiles.Whole whole = staged.isWhole(item);
    if (whole != StagedFiles.Whole.NO) {
      progress = true;
      budget -= (int) Math.min(item.entry().getLength(), BYTES_PER_PASS);
    }
    if (whole == StagedFiles.Whole.YES && staged.adoptRights(item)) {
      remove(item.path());
      staged.place(item);
    }
    return whole != StagedFiles.Whole.VERIFYING;
  }

  /** The blocks that can be had now, by their numbers. */
  private SortedMap<Long, ByteString> gather(Manifest.Item item, List<Manifest.Missing> missing)
      throws IOException {
    List<Manifest.Missing> bySource = new ArrayList<>(missing);
    bySource.sort(
        Comparator.comparingInt((Manifest.Missing block) -> block.source().log())
            .thenComparingLong(block -> block.source().index()));
    SortedMap<Long, ByteString> blocks = new TreeMap<>();
    for (Manifest.Missing block : bySource) {
      if (block.hash().equals(FileBlocks.ZEROS_HASH)) {
        blocks.put(block.number(), FileBlocks.ZEROS);
        continue;
      }
      if (block.source().isStaged()) {
        staged
            .take(item, block)
            .or(() -> fetcher.take(item.entry(), block))
            .ifPresent(data -> blocks.put(block.number(), data));
        continue;
      }
      boolean logged = !block.source().equals(Manifest.Source.PEERS);
      if (logged && pieces.isCompacted(block.source())) {
        manifest.found(item.id(), block.number());
        manifest.miss(item.id(), block.number());
        logged = false;
      }
      (logged ? pieces.block(block.source(), block.hash()) : fetcher.take(item.entry(), block))
          .ifPresent(data -> blocks.put(block.number(), data));
    }
    return blocks;
  }

  /**
   * Leaves a writable regular file at the path that has no other name and no reader. Any file is
   * locked, since it may be an encrypted database.
   *
   * @return false while it waits for a reader
   */
  private boolean prepareFile(Manifest.Item item) throws IOException {
    String path = item.path();
    Optional<FileStat> stat = tree.stat(path).filter(one -> one.type() == FileStat.Type.FILE);
    if (stat.isEmpty()) {
      remove(path);
      Files.createFile(
          tree.resolve(path),
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    } else if (stat.get().links() > 1 || !owners.controls(tree.resolve(path), stat.get())) {
      replaceByCopy(path);
    } else if ((~stat.get().mode() & FileAudit.OWNER_READ_WRITE) != 0) {
      Metadata.setMode(tree.resolve(path), stat.get().mode() | FileAudit.OWNER_READ_WRITE);
    }
    StandbyReaders.Access access = readers.lock(path);
    if (access == StandbyReaders.Access.REPLACE) {
      replaceByCopy(path);
      access = readers.lock(path);
    }
    if (access == StandbyReaders.Access.WRITE) {
      deleteSidecars(path);
    }
    return access == StandbyReaders.Access.WRITE;
  }

  private Path copyOf(String path) throws IOException {
    return tree.resolve(FileTree.child(FileTree.parent(path), Exclusions.COPY));
  }

  private void replaceByCopy(String path) throws IOException {
    Path copy = copyOf(path);
    try {
      // With the attributes, because an entry of format 4 names no owner.
      Files.deleteIfExists(copy);
      FileCopy.copy(tree.resolve(path), copy);
      Metadata.setMode(copy, FileAudit.OWNER_READ_WRITE);
      FileTree.sync(copy);
      deleteSidecars(path);
      Files.move(copy, tree.resolve(path), StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(copy);
    }
    renamed.add(FileTree.parent(path));
  }
}
