package dev.marmot.directory;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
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
import java.util.concurrent.TimeUnit;

/**
 * Makes a standby's files equal to its manifest. It first claims paths durably, so that a later
 * process can tell its broken writes from data that the cluster has not seen.
 */
final class Restorer {
  private static final int PATHS_PER_PASS = 256;
  private static final int BYTES_PER_PASS = 8 << 20;
  private static final int OWNER_READ_WRITE = 0600;

  private final FileTree tree;
  private final Manifest manifest;
  private final FileAudit audit;
  private final UnseenFiles aside;
  private final Pieces pieces;
  private final BlockFetcher fetcher;
  private final Path home;

  /** The directories whose names this pass has changed. */
  private final Set<String> renamed = new HashSet<>();

  private int budget;
  private boolean progress;

  Restorer(ReplicaParts parts, FileAudit audit, UnseenFiles aside, Pieces pieces) {
    this.tree = parts.tree();
    this.manifest = parts.manifest();
    this.audit = audit;
    this.aside = aside;
    this.pieces = pieces;
    this.fetcher = new BlockFetcher(parts);
    this.home = parts.options().home();
  }

  /** Writes some paths; returns whether it got further. */
  boolean pass() throws IOException {
    List<Manifest.Item> items =
        fetcher.isWaiting() ? List.of() : manifest.unrestored(PATHS_PER_PASS);
    if (items.isEmpty()) {
      return false;
    }
    for (Manifest.Item item : items) {
      claim(item);
    }
    manifest.sync();
    budget = BYTES_PER_PASS;
    progress = false;
    try (OpenFiles written = new OpenFiles()) {
      for (int i = 0; i < items.size() && budget > 0; i++) {
        write(items.get(i), written);
      }
      written.sync();
    }
    for (String directory : renamed) {
      if (tree.isDirectory(directory)) {
        FileTree.sync(tree.resolve(directory));
      }
    }
    renamed.clear();
    manifest.commit();
    fetcher.ask();
    if (manifest.isRestored()) {
      pieces.forget();
    }
    return progress;
  }

  private void claim(Manifest.Item item) throws IOException {
    Optional<FileStat> stat = tree.stat(item.path());
    if (stat.isPresent()
        && item.status() != Manifest.Status.CLAIMED
        && (item.status() == Manifest.Status.DIFFERING || !audit.isAsLeft(item, stat.get()))) {
      examine(item, stat.get());
    }
    if (!tree.is(item.path(), FileStat.Type.FILE)) {
      manifest.missAll(item.id());
    }
    manifest.status(item.id(), Manifest.Status.CLAIMED);
  }

  /** Sets aside whatever this node has not written itself. A directory waits for its removal. */
  private void examine(Manifest.Item item, FileStat stat) throws IOException {
    String path = item.path();
    boolean interrupted = item.status() == Manifest.Status.INTERRUPTED;
    if (stat.type() == FileStat.Type.FILE && FileBlocks.hasContent(item.entry())) {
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
    BitSet differing = audit.differingBlocks(item);
    boolean unseen =
        !recovered
            || (!interrupted && Files.size(tree.resolve(item.path())) != item.entry().getLength());
    for (int block = 0; block < FileBlocks.count(item.entry()); block++) {
      if (differing.get(block)) {
        unseen |= manifest.miss(item.id(), block) || !interrupted;
      } else {
        manifest.found(item.id(), block);
      }
    }
    if (unseen) {
      aside.copy(item.path());
    }
    if (!recovered) {
      moveSidecars(item.path());
    }
  }

  private void moveSidecars(String path) throws IOException {
    for (String suffix : DatabaseFiles.SUFFIXES) {
      if (tree.stat(path + suffix).isPresent()) {
        aside.move(path + suffix);
      }
    }
  }

  /** They hold no pages by now, but would belong to other ones afterwards. */
  private void deleteSidecars(String path) throws IOException {
    if (DatabaseFiles.isDatabase(tree, path)) {
      for (String suffix : DatabaseFiles.SUFFIXES) {
        if (tree.is(path + suffix, FileStat.Type.FILE)) {
          Files.delete(tree.resolve(path + suffix));
          renamed.add(FileTree.parent(path));
        }
      }
    }
  }

  private void write(Manifest.Item item, OpenFiles written) throws IOException {
    String path = item.path();
    if (FileBlocks.hasContent(item.entry())) {
      writeFile(item, written);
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
      setMode(place, item.entry().getMode() | FileAudit.OWNER_ACCESS);
    }
    manifest.restored(item.id(), FileStat.of(place).stamp());
  }

  private void remove(String path) throws IOException {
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

  private void writeFile(Manifest.Item item, OpenFiles written) throws IOException {
    FileEntry entry = item.entry();
    int most = BYTES_PER_PASS / entry.getBlockSize();
    List<Manifest.Missing> missing = manifest.missing(item.id(), most);
    SortedMap<Long, ByteString> blocks = gather(item, missing);
    if (blocks.isEmpty() && !missing.isEmpty()) {
      return;
    }
    progress = true;
    boolean complete = blocks.size() == missing.size() && missing.size() < most;
    Path place = prepareFile(item.path());
    FileChannel file = written.open(place);
    for (Map.Entry<Long, ByteString> block : blocks.entrySet()) {
      FileBlocks.write(
          file, block.getKey() * entry.getBlockSize(), block.getValue().asReadOnlyByteBuffer());
      manifest.found(item.id(), block.getKey());
      budget -= block.getValue().size();
    }
    if (complete) {
      file.truncate(entry.getLength());
      setMetadata(place, entry);
      manifest.restored(item.id(), FileStat.of(place).stamp());
    }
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

  /** Leaves a writable regular file at the path that has no other name. */
  private Path prepareFile(String path) throws IOException {
    Path place = tree.resolve(path);
    Optional<FileStat> stat = tree.stat(path).filter(one -> one.type() == FileStat.Type.FILE);
    if (stat.isEmpty()) {
      remove(path);
      return Files.createFile(
          place,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }
    deleteSidecars(path);
    if (stat.get().links() > 1) {
      Path copy = home.resolve("unlinking");
      Files.copy(place, copy, StandardCopyOption.REPLACE_EXISTING);
      Files.move(copy, place, StandardCopyOption.REPLACE_EXISTING);
      renamed.add(FileTree.parent(path));
    }
    if ((stat.get().mode() & OWNER_READ_WRITE) != OWNER_READ_WRITE) {
      setMode(place, stat.get().mode() | OWNER_READ_WRITE);
    }
    return place;
  }

  /** Gives a file the time and the permissions of its entry. */
  static void setMetadata(Path file, FileEntry entry) throws IOException {
    Files.setLastModifiedTime(file, FileTime.from(entry.getModifiedNanos(), TimeUnit.NANOSECONDS));
    setMode(file, entry.getMode());
  }

  static void setMode(Path path, int mode) throws IOException {
    Files.setAttribute(path, "unix:mode", mode & 0777);
  }
}
