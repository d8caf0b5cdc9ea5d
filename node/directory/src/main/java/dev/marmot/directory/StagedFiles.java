package dev.marmot.directory;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.proto.v1.FileBlock;
import dev.marmot.proto.v1.FileChange;
import dev.marmot.proto.v1.FileEntry;
import dev.marmot.proto.v1.StageRequest;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The blocks that a standby has received beside the Raft logs. Those of one file share a staged
 * file, and have their final offsets there.
 */
final class StagedFiles {
  private static final Logger log = LoggerFactory.getLogger(StagedFiles.class);
  private static final Pattern NAME = Pattern.compile("(\\d{1,19})-(\\d{1,19})-(\\p{XDigit}{16})");
  private static final int VERIFIED_BLOCKS_PER_PASS = 1024;
  private static final long CLEAN_UP_MILLIS = 1_000;
  private static final int SET_GROUP_ID = 02000;

  private final ReplicaParts parts;
  private final FileTree tree;
  private final Manifest manifest;
  private final BlockComparison comparison;
  private final Map<Long, Staged> files = new HashMap<>();
  private boolean listed;
  private long cleanUpAt;

  private static final class Staged {
    final long term;
    final long cut;
    final String path;

    /** So many of its first blocks have the manifest's hashes. */
    long verified;

    Staged(long term, long cut, long id) {
      this.term = term;
      this.cut = cut;
      this.path = FileTree.child(Exclusions.STAGED, "%s-%s-%016x".formatted(term, cut, id));
    }
  }

  /** Whether a staged file has all of a path's content. */
  enum Whole {
    NO,
    VERIFYING,
    YES
  }

  StagedFiles(ReplicaParts parts) {
    this.parts = parts;
    this.tree = parts.tree();
    this.manifest = parts.manifest();
    this.comparison = new BlockComparison(parts);
  }

  /** By their ids, with those of earlier processes. */
  private Map<Long, Staged> files() throws IOException {
    for (Path file : listed ? List.<Path>of() : list()) {
      Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
      if (name.matches()) {
        long id = Long.parseUnsignedLong(name.group(3), 16);
        files.put(
            id,
            new Staged(
                Long.parseUnsignedLong(name.group(1)), Long.parseUnsignedLong(name.group(2)), id));
      }
    }
    listed = true;
    return files;
  }

  private List<Path> list() throws IOException {
    return tree.isDirectory(Exclusions.STAGED)
        ? LongPaths.list(tree.root().resolve(Exclusions.STAGED))
        : List.of();
  }

  /** Returns when the blocks are on the disk. */
  void receive(StageRequest request) throws IOException {
    DirectoryState state = manifest.state();
    if (request.getTerm() != state.getTerm()
        || state.getPrimary() == parts.options().self()
        || parts.host().applicationRuns()) {
      throw refusal("it is not a standby of that term");
    } else if (!parts.mayStage()) {
      throw refusal("it has a snapshot store, a running backup or an older cluster format");
    } else if (request.getPiecesCount() == 0) {
      // Blocks that are not a whole file are copied from their staged file.
      if (VolumeRoom.Space.of(tree.root()).freeBytes() / 2 < request.getBytes()) {
        throw refusal("its data volume has too little room");
      }
      manifest.sync(); // after a power loss, its term must not make the files look obsolete
      return;
    }
    int before = files().size();
    try (OpenFiles written = new OpenFiles()) {
      Map<Long, FileChannel> open = new HashMap<>();
      for (ByteString piece : request.getPiecesList()) {
        for (FileChange change : Pieces.unpack(piece).getChangesList()) {
          for (FileBlock block : change.getBlocksList()) {
            if (block.getStagedFile() != 0) {
              write(request, block, open, written);
            }
          }
        }
      }
      written.sync();
    }
    if (files.size() > before) {
      FileTree.sync(tree.resolve(Exclusions.STAGED));
      FileTree.sync(tree.root());
    }
  }

  private IOException refusal(String why) {
    return new IOException("node %d stages no blocks: %s".formatted(parts.options().self(), why));
  }

  private void write(
      StageRequest request, FileBlock block, Map<Long, FileChannel> open, OpenFiles written)
      throws IOException {
    if (!FileBlocks.hash(block.getData()).equals(block.getHash())) {
      throw refusal("one has arrived damaged");
    }
    long id = block.getStagedFile();
    Staged staged = files.get(id);
    Path place = tree.resolve((staged == null ? create(request, id) : staged).path);
    FileChannel file = open.get(id);
    if (file == null) {
      file = written.open(place);
      open.put(id, file);
    }
    long offset = block.getNumber() * FileBlocks.FILE_BLOCK_BYTES;
    SparseFiles.write(file, place, offset, block.getData().asReadOnlyByteBuffer());
    SparseFiles.extend(file, offset + block.getData().size());
  }

  private Staged create(StageRequest request, long id) throws IOException {
    if (!tree.isDirectory(Exclusions.STAGED)) {
      Metadata.setMode(
          Files.createDirectory(tree.resolve(Exclusions.STAGED)), FileAudit.OWNER_ACCESS);
    }
    Staged staged = new Staged(request.getTerm(), request.getNumber(), id);
    Files.createFile(
        tree.resolve(staged.path),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    files.put(id, staged);
    return staged;
  }

  private Optional<Staged> find(Manifest.Source source) throws IOException {
    Staged staged = source.isStaged() ? files().get(source.index()) : null;
    return staged != null && tree.is(staged.path, FileStat.Type.FILE)
        ? Optional.of(staged)
        : Optional.empty();
  }

  private FileContent open(Staged staged, FileEntry entry) throws IOException {
    Path place = tree.resolve(staged.path);
    return new FileContent.Plain(
        place,
        FileChannel.open(place, LinkOption.NOFOLLOW_LINKS),
        entry.getLength(),
        entry.getBlockSize());
  }

  /** Empty if its staged file is gone or damaged; the manifest then expects it from other nodes. */
  Optional<ByteString> take(Manifest.Item item, Manifest.Missing block) throws IOException {
    Optional<Staged> staged = find(block.source());
    if (staged.isPresent()) {
      try (FileContent content = open(staged.get(), item.entry())) {
        byte[] data = content.read(block.number());
        if (FileBlocks.hash(data).equals(block.hash())) {
          return Optional.of(UnsafeByteOperations.unsafeWrap(data));
        }
      }
      manifest.found(item.id(), block.number());
      manifest.miss(item.id(), block.number());
    } else {
      manifest.expectFromPeers(item.id(), block.source());
    }
    return Optional.empty();
  }

  /** Verifies a further part of it. */
  Whole isWhole(Manifest.Item item) throws IOException {
    // The query would read all hashes of a large database.
    Optional<Manifest.Source> source =
        files().isEmpty() || item.kind() != FileEntry.Kind.FILE
            ? Optional.empty()
            : manifest.soleStagedFile(item.id());
    Staged staged = source.isEmpty() ? null : find(source.get()).orElse(null);
    if (staged == null) {
      return Whole.NO;
    }
    long blocks = FileBlocks.count(item.entry());
    long end = Math.min(blocks, staged.verified + VERIFIED_BLOCKS_PER_PASS);
    try (FileContent content = open(staged, item.entry())) {
      if (!comparison.differing(content, item.id(), staged.verified, end).isEmpty()) {
        return Whole.NO;
      }
    }
    staged.verified = end;
    return end == blocks ? Whole.YES : Whole.VERIFYING;
  }

  /**
   * Gives a whole one the group and the ACL that it would get if it were written at the row's path:
   * those of the file there, or else what the folder passes on.
   *
   * @return false if this user may not, so that its blocks have to be copied
   */
  boolean adoptRights(Manifest.Item item) throws IOException {
    String path = find(manifest.soleStagedFile(item.id()).orElseThrow()).orElseThrow().path;
    Path file = tree.resolve(path);
    Path place = tree.resolve(item.path());
    boolean replaces = tree.is(item.path(), FileStat.Type.FILE);
    Path model = replaces ? place : place.resolveSibling(".");
    FileStat stat = FileStat.of(model);
    try {
      if (replaces || (stat.specialMode() & SET_GROUP_ID) != 0) {
        Files.setAttribute(file, "unix:gid", stat.gid(), LinkOption.NOFOLLOW_LINKS);
      }
      if (replaces) {
        Acls.copy(model, file);
      } else {
        Acls.inherit(model, file);
      }
    } catch (FileSystemException e) {
      log.atDebug().setCause(e).log("copying a staged file, so that it inherits from its folder");
      return false;
    }
    Metadata.setMode(file, FileAudit.OWNER_READ_WRITE);
    return true;
  }

  /**
   * Renames a whole one to the row's path, which is claimed and free. The caller syncs its
   * directory.
   */
  void place(Manifest.Item item) throws IOException {
    Manifest.Source source = manifest.soleStagedFile(item.id()).orElseThrow();
    try {
      Files.move(
          tree.resolve(find(source).orElseThrow().path),
          tree.resolve(item.path()),
          StandardCopyOption.ATOMIC_MOVE);
      manifest.found(item.id(), source);
    } catch (AtomicMoveNotSupportedException e) {
      log.atDebug().addKeyValue("path", item.path()).log("copying a staged file to another volume");
    }
  }

  /** Deletes those that neither the manifest nor a future cut needs. */
  void cleanUp() throws IOException {
    if (files().isEmpty() || (parts.now() < cleanUpAt && !manifest.isRestored())) {
      return;
    }
    cleanUpAt = parts.now() + CLEAN_UP_MILLIS;
    DirectoryState state = manifest.state();
    Set<Long> needed = manifest.stagedFiles();
    Map<Long, Staged> obsolete = new HashMap<>(files);
    obsolete.keySet().removeAll(needed);
    obsolete.values().removeIf(one -> one.term == state.getTerm() && one.cut > state.getCuts());
    if (obsolete.isEmpty()) {
      return;
    }
    manifest.sync();
    for (Staged staged : obsolete.values()) {
      if (tree.is(staged.path, FileStat.Type.FILE)) {
        Files.delete(tree.resolve(staged.path));
      }
    }
    if (tree.isDirectory(Exclusions.STAGED) && list().isEmpty()) {
      Files.delete(tree.resolve(Exclusions.STAGED));
    }
    files.keySet().removeAll(obsolete.keySet());
  }
}
