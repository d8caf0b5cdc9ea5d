package dev.marmot.directory;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Reads one path of the primary at a time, and puts what differs from the manifest in a cut. */
final class PathReader {
  /** A file that has been quiet for so long is synced, so that its stamp can vouch for it. */
  private static final Duration QUIET = Duration.ofSeconds(5);

  /** After so many disturbed reads, a database is read under a reader's lock. */
  private static final int UNLOCKED_TRIES = 2;

  /** From this size on, reading a database whole is worth a warning. */
  static final long LARGE_BYTES = 64 << 20;

  private final FileTree tree;
  private final Manifest manifest;

  /** For each database, the index of the image that the manifest has. */
  private final Map<String, WalIndex> indexes = new HashMap<>();

  /** For each database whose file alone held what the manifest has, its stamp then. */
  private final Map<String, Long> stamps = new HashMap<>();

  private final Map<String, Reading> unchecked = new HashMap<>();
  private final Map<String, Integer> disturbances = new HashMap<>();
  private final Set<String> commitsPending = new HashSet<>();
  private final Map<String, Integer> fullReads = new TreeMap<>();

  private record Reading(
      Optional<WalIndex> index, boolean incremental, boolean locked, long stamp) {}

  PathReader(FileTree tree, Manifest manifest) {
    this.tree = tree;
    this.manifest = manifest;
  }

  /** The databases that can change without an event. */
  Set<String> commitsPending() {
    return commitsPending;
  }

  /** Empty if the path does not replicate, or does not exist. */
  private Optional<FileStat> stat(String path) throws IOException {
    return tree.isExcluded(path) || DatabaseFiles.isSidecar(tree, path)
        ? Optional.empty()
        : tree.stat(path).filter(stat -> stat.type() != FileStat.Type.OTHER);
  }

  /**
   * Returns false if the path must be read again before the cut is complete.
   *
   * @param run is told of differences that no event or stamp has shown; all blocks are then read
   */
  boolean read(String path, CutWriter cut, Optional<Verification> run) throws IOException {
    try {
      Optional<FileStat> stat = stat(path);
      Optional<Manifest.Item> known = manifest.find(path);
      if (stat.isEmpty()) {
        forget(path);
        tree.copied(path);
        if (known.isPresent()) {
          tree.checkRemoval(path);
          cut.put(Manifest.removal(path));
        }
        return true;
      }
      String parent = FileTree.parent(path);
      if (known.isEmpty() && !parent.isEmpty() && !manifest.is(parent, FileEntry.Kind.DIRECTORY)) {
        return read(parent, cut, Optional.empty())
            && manifest.is(parent, FileEntry.Kind.DIRECTORY)
            && read(path, cut, run);
      }
      return new Visit(path, stat.get(), known, cut, run).read();
    } catch (AccessDeniedException e) {
      tree.unreadable(path);
      return true;
    } catch (NoSuchFileException e) {
      indexes.remove(path);
      return false;
    }
  }

  private void forget(String path) {
    indexes.remove(path);
    stamps.remove(path);
    unchecked.remove(path);
    disturbances.remove(path);
    commitsPending.remove(path);
    fullReads.remove(path);
  }

  /** Checks the databases that were read before these events; returns those to read again. */
  Set<String> check(Set<String> events) {
    for (String path : events) {
      if (path.endsWith(DatabaseFiles.INDEX)) {
        // SQLite may have begun a new index, whose count of commits starts again.
        DatabaseFiles.owner(path).ifPresent(indexes::remove);
      }
    }
    Set<String> again = new HashSet<>();
    unchecked.forEach(
        (path, reading) -> {
          boolean newIndex = events.contains(path + DatabaseFiles.INDEX);
          if ((!reading.locked() && events.contains(path)) || (reading.incremental() && newIndex)) {
            disturbances.merge(path, 1, Integer::sum);
            again.add(path);
            return;
          }
          disturbances.remove(path);
          indexes.compute(path, (same, last) -> newIndex ? null : reading.index().orElse(null));
          stamps.put(path, reading.stamp());
        });
    unchecked.clear();
    return again;
  }

  /** Names the large databases that have to be read whole for each commit. */
  Stream<String> warnings() {
    return fullReads.entrySet().stream()
        .filter(one -> one.getValue() >= 10)
        .map(
            one ->
                "%s is read whole after each commit, which delays responses; use WAL mode, and keep a connection to it open"
                    .formatted(one.getKey()));
  }

  /** One read of a path that exists. */
  private final class Visit {
    private final String path;
    private final FileStat stat;
    private final Optional<Manifest.Item> known;
    private final CutWriter cut;
    private final Optional<Verification> run;
    private final FileEntry.Builder entry;
    private long id;
    private boolean written;

    Visit(
        String path,
        FileStat stat,
        Optional<Manifest.Item> known,
        CutWriter cut,
        Optional<Verification> run) {
      this.path = path;
      this.stat = stat;
      this.known = known;
      this.cut = cut;
      this.run = run;
      this.entry = FileEntry.newBuilder().setPath(path);
      this.id = known.map(Manifest.Item::id).orElse(0L);
    }

    boolean read() throws IOException {
      if (stat.type() != FileStat.Type.FILE) {
        forget(path);
        readMetadata();
        return true;
      } else if (stat.length() > CutWriter.MOST_BYTES) {
        throw new IOException(CutWriter.tooLarge(path));
      }
      DatabaseFiles.checkEngine(tree, path);
      boolean alone = !DatabaseFiles.hasSidecarPages(tree, path);
      boolean stamped =
          alone
              && known.isPresent()
              && (known.get().stamp() == stat.stamp()
                  || stamps.getOrDefault(path, FileStat.UNVERIFIED) == stat.stamp());
      boolean quiet = alone && stat.age().compareTo(QUIET) > 0;
      if (stamped && run.isEmpty()) {
        commitsPending.remove(path);
      } else if (DatabaseFiles.isDatabase(tree, path)) {
        return readDatabase(alone && stat.isStampReliable(), stamped);
      } else {
        readFile(stamped);
      }
      if (quiet && (written || known.orElseThrow().stamp() != stat.stamp())) {
        FileTree.sync(tree.resolve(path));
        manifest.restored(id, stat.stamp());
      }
      return true;
    }

    private void readMetadata() throws IOException {
      if (stat.type() == FileStat.Type.LINK) {
        entry.setKind(FileEntry.Kind.LINK).setTarget(tree.target(path));
        tree.checkLink(path);
      } else {
        entry.setKind(FileEntry.Kind.DIRECTORY).setMode(stat.mode());
      }
      if (known.filter(item -> item.entry().equals(entry.build())).isEmpty()) {
        write();
      }
      if (written || known.orElseThrow().stamp() != stat.stamp()) {
        manifest.restored(id, stat.stamp());
      }
    }

    private void write() throws IOException {
      if (!written) {
        id = cut.put(entry.build());
        written = true;
      }
    }

    private void readFile(boolean stamped) throws IOException {
      forget(path);
      try (FileContent content =
          FileContent.plain(tree.resolve(path), FileBlocks.FILE_BLOCK_BYTES)) {
        describe(FileEntry.Kind.FILE, content);
        if (known.filter(item -> item.entry().equals(entry.build())).isEmpty()) {
          write();
        }
        for (long block = 0; block < content.blocks(); block++) {
          if (send(content, block) && stamped && FileStat.of(tree.resolve(path)).equals(stat)) {
            run.ifPresent(verify -> verify.differs(path));
          }
        }
      }
    }

    private void describe(FileEntry.Kind kind, FileContent content) {
      entry
          .setKind(kind)
          .setMode(stat.mode())
          .setModifiedNanos(stat.modified())
          .setLength(content.length())
          .setBlockSize(content.blockSize());
    }

    /** Returns whether the block differs. */
    private boolean send(FileContent content, long block) throws IOException {
      byte[] data = content.read(block);
      ByteString hash = FileBlocks.hash(data);
      if (hash.equals(manifest.hash(id, block))) {
        return false;
      }
      write();
      cut.put(id, block, data, hash);
      return true;
    }

    private boolean readDatabase(boolean stampHolds, boolean stamped) throws IOException {
      stamps.remove(path);
      unchecked.remove(path);
      boolean lock = run.isPresent() || disturbances.getOrDefault(path, 0) >= UNLOCKED_TRIES;
      Optional<WalIndex> since = Optional.ofNullable(indexes.get(path));
      try (DatabaseImage image = DatabaseImage.open(tree, path, since, lock)) {
        indexes.remove(path); // until the manifest has every block again
        FileEntry before = known.map(Manifest.Item::entry).orElse(FileEntry.getDefaultInstance());
        Optional<BitSet> changed =
            image
                .changed()
                .filter(some -> before.getKind() == FileEntry.Kind.DATABASE)
                .filter(some -> before.getBlockSize() == image.blockSize());
        boolean surprise = sendPages(image, before, changed);
        boolean incremental = changed.isPresent() && run.isEmpty();
        if (incremental) {
          indexes.put(path, since.orElseThrow());
          fullReads.remove(path);
        } else if (written && image.length() >= LARGE_BYTES) {
          fullReads.merge(path, 1, Integer::sum);
        }
        if (image.isCommitPending()) {
          commitsPending.add(path);
        } else {
          commitsPending.remove(path);
        }
        if (!image.isUndisturbed()) {
          disturbances.merge(path, 1, Integer::sum);
          return false;
        } else if (surprise
            && (changed.isPresent() || (stamped && !DatabaseFiles.hasSidecarPages(tree, path)))) {
          run.ifPresent(verify -> verify.differs(path));
        }
        long stamp = stampHolds ? stat.stamp() : FileStat.UNVERIFIED;
        unchecked.put(path, new Reading(image.index(), incremental, image.isLocked(), stamp));
        return true;
      }
    }

    /** Returns whether a page differs that is not among the changed ones. */
    private boolean sendPages(DatabaseImage image, FileEntry before, Optional<BitSet> changed)
        throws IOException {
      describe(FileEntry.Kind.DATABASE, image);
      // A checkpoint changes only the time.
      if (!before.toBuilder().setModifiedNanos(stat.modified()).build().equals(entry.build())) {
        write();
      }
      int blocks = (int) image.blocks();
      BitSet expected = changed.orElseGet(BitSet::new);
      expected.set((int) Math.min(blocks, FileBlocks.count(before)), blocks);
      boolean all = changed.isEmpty() || run.isPresent();
      boolean surprise = false;
      for (int block = all ? 0 : expected.nextSetBit(0);
          block >= 0 && block < blocks;
          block = all ? block + 1 : expected.nextSetBit(block + 1)) {
        surprise |= send(image, block) && !expected.get(block);
      }
      return surprise;
    }
  }
}
