package dev.marmot.directory;

import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotLinkException;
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

  /** From this size on, reading a database whole is worth a warning. */
  static final long LARGE_BYTES = 64 << 20;

  private final ReplicaParts parts;
  private final FileTree tree;
  private final Manifest manifest;
  private final BlockComparison comparison;
  private final GrowingFiles growing;

  /** Elsewhere the first write through mmap after a sync changes the stamp. */
  private final boolean onTmpfs;

  private Set<String> mapped = Set.of();

  /** For each database, the index of the image that the manifest has. */
  private final Map<String, WalIndex> indexes = new HashMap<>();

  /** For each database whose file alone held what the manifest has, its stamp then. */
  private final Map<String, Long> stamps = new HashMap<>();

  private final Map<String, Reading> unchecked = new HashMap<>();

  private final Set<String> commitsPending = new HashSet<>();
  private final Map<String, Integer> fullReads = new TreeMap<>();

  private record Reading(Optional<WalIndex> index, boolean locked, long stamp) {
    /** With an index, the frames that are appended meanwhile do not matter. */
    boolean isVoided(String path, TreeWatcher.Events events) {
      if (index.isPresent()) {
        return events.wrote(path + DatabaseFiles.INDEX) || (!locked && events.wrote(path));
      }
      return !locked
          && (events.wrote(path)
              || events.has(path + DatabaseFiles.WAL, Inotify.MODIFIED)
              || events.has(path + DatabaseFiles.JOURNAL, Inotify.MODIFIED));
    }
  }

  PathReader(ReplicaParts parts) throws IOException {
    this.parts = parts;
    this.tree = parts.tree();
    this.manifest = parts.manifest();
    this.comparison = new BlockComparison(manifest);
    this.growing = new GrowingFiles(tree, manifest, comparison);
    this.onTmpfs = Files.getFileStore(tree.root()).type().equals("tmpfs");
  }

  /** The files that the application can write through mmap. */
  Set<String> mapped() {
    return mapped;
  }

  void mapped(Set<String> paths) {
    mapped = paths;
  }

  /** See {@link GrowingFiles#compareSkipped}. */
  Set<String> compareSkipped() throws IOException {
    return growing.compareSkipped();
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
   * @param known what the manifest has at the path
   * @param run is told of differences that no event or stamp has shown; all blocks are then read
   * @param lock whether a database is read under a reader's lock
   */
  boolean read(
      String path,
      Optional<Manifest.Item> known,
      CutWriter cut,
      Optional<Verification> run,
      boolean lock)
      throws IOException {
    try {
      Optional<FileStat> stat = stat(path);
      if (stat.isEmpty()) {
        forget(path);
        growing.forget(path);
        tree.copied(path);
        if (known.isPresent()) {
          tree.checkRemoval(path);
          cut.put(Manifest.removal(path));
        }
        return true;
      }
      String parent = FileTree.parent(path);
      if (known.isEmpty() && !parent.isEmpty() && !manifest.is(parent, FileEntry.Kind.DIRECTORY)) {
        return read(parent, manifest.find(parent), cut, Optional.empty(), false)
            && manifest.is(parent, FileEntry.Kind.DIRECTORY)
            && read(path, known, cut, run, lock);
      }
      return new Visit(path, stat.get(), known, cut, run).read(lock);
    } catch (AccessDeniedException e) {
      tree.unreadable(path);
      return true;
    } catch (NoSuchFileException | NotLinkException e) {
      indexes.remove(path);
      return false;
    }
  }

  private void forget(String path) {
    indexes.remove(path);
    stamps.remove(path);
    unchecked.remove(path);

    commitsPending.remove(path);
    fullReads.remove(path);
  }

  /** Checks the databases that were read before these events; returns those to read again. */
  Set<String> check(TreeWatcher.Events events) {
    Set<String> again = new HashSet<>();
    unchecked.forEach(
        (path, reading) -> {
          if (reading.isVoided(path, events)) {
            again.add(path);
          } else {
            indexes.compute(path, (same, last) -> reading.index().orElse(null));
            stamps.put(path, reading.stamp());
          }
        });
    unchecked.clear();
    // SQLite may have begun a new index, whose count of commits starts again.
    events.paths().stream()
        .filter(path -> path.endsWith(DatabaseFiles.INDEX) && events.wrote(path))
        .forEach(path -> DatabaseFiles.owner(path).ifPresent(indexes::remove));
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

    boolean read(boolean lock) throws IOException {
      if (parts.host().replicatesOwners()) {
        parts.owners().describe(tree.resolve(path), stat, known.map(Manifest.Item::entry), entry);
      } else if (before().hasOwner()) {
        entry.setOwner(before().getOwner()).setSpecialMode(before().getSpecialMode());
      }
      if (stat.type() != FileStat.Type.FILE) {
        forget(path);
        readMetadata();
        return true;
      } else if (stat.length() > CutWriter.MOST_BYTES) {
        throw new IOException(CutWriter.tooLarge(path));
      }
      tree.copied(path);
      boolean stampTells =
          !DatabaseFiles.hasSidecarPages(tree, path) && !(onTmpfs && mapped.contains(path));
      boolean synced = stampTells && known.isPresent() && known.get().stamp() == stat.stamp();
      boolean stamped =
          synced
              || (stampTells
                  && known.isPresent()
                  && stamps.getOrDefault(path, FileStat.UNVERIFIED) == stat.stamp());
      boolean quiet = stampTells && stat.age().compareTo(QUIET) > 0;
      boolean unchanged = stamped && run.isEmpty();
      if (!unchanged && DatabaseFiles.isDatabase(tree, path)) {
        return readDatabase(stampTells && stat.isStampReliable(), stamped, lock);
      } else if (quiet && !synced) {
        FileTree.sync(tree.resolve(path)); // first, so that a later write through mmap shows
      }
      if (!unchanged) {
        readFile(stamped, quiet || run.isPresent() || mapped.contains(path));
      } else {
        commitsPending.remove(path);
        entry.mergeFrom(before().toBuilder().clearOwner().build());
        writeIfChanged(); // an entry of format 4 gets its owner
      }
      if (quiet && (written || !synced)) {
        manifest.restored(id, stat.stamp());
      }
      return true;
    }

    private FileEntry before() {
      return known.map(Manifest.Item::entry).orElse(FileEntry.getDefaultInstance());
    }

    private void writeIfChanged() throws IOException {
      if (!before().equals(entry.build())) {
        write();
      }
    }

    private void readMetadata() throws IOException {
      if (stat.type() == FileStat.Type.LINK) {
        if (!tree.checkLink(path)) {
          return;
        }
        entry.setKind(FileEntry.Kind.LINK).setTarget(tree.target(path));
      } else {
        entry.setKind(FileEntry.Kind.DIRECTORY).setMode(stat.mode());
      }
      writeIfChanged();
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

    private void readFile(boolean stamped, boolean whole) throws IOException {
      forget(path);
      try (FileContent content =
          FileContent.plain(tree.resolve(path), FileBlocks.FILE_BLOCK_BYTES)) {
        describe(FileEntry.Kind.FILE, content);
        writeIfChanged();
        long skipped = whole ? 0 : growing.skip(before(), content.length());
        BitSet blocks = new BitSet();
        blocks.set((int) skipped, (int) content.blocks());
        blocks.set(0); // a header can change, and change back
        if (!send(content, blocks).isEmpty()
            && stamped
            && FileStat.of(tree.resolve(path)).equals(stat)) {
          run.ifPresent(verify -> verify.differs(path));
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

    /** Returns those of the blocks that differ. */
    private BitSet send(FileContent content, BitSet blocks) throws IOException {
      BitSet differing = new BitSet();
      for (int from = blocks.nextSetBit(0);
          from >= 0;
          from = blocks.nextSetBit(blocks.nextClearBit(from))) {
        comparison.compare(
            content,
            id,
            from,
            Math.min(content.blocks(), blocks.nextClearBit(from)),
            (block, data, hash) -> {
              write();
              cut.put(id, block, data, hash);
              differing.set(block);
            });
      }
      return differing;
    }

    private boolean readDatabase(boolean stampHolds, boolean stamped, boolean lock)
        throws IOException {
      stamps.remove(path);
      unchecked.remove(path);

      Optional<WalIndex> since = Optional.ofNullable(indexes.get(path));
      try (DatabaseImage image = DatabaseImage.open(tree, path, since, lock)) {
        indexes.remove(path); // until the manifest has every block again
        FileEntry before = before();
        Optional<BitSet> changed =
            image
                .changed()
                .filter(some -> before.getKind() == FileEntry.Kind.DATABASE)
                .filter(some -> before.getBlockSize() == image.blockSize());
        boolean surprise = sendPages(image, before, changed);
        if (changed.isPresent() && run.isEmpty()) {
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

          return false;
        } else if (surprise
            && (changed.isPresent() || (stamped && !DatabaseFiles.hasSidecarPages(tree, path)))) {
          run.ifPresent(verify -> verify.differs(path));
        }
        long stamp = stampHolds ? stat.stamp() : FileStat.UNVERIFIED;
        unchecked.put(path, new Reading(image.index(), image.isLocked(), stamp));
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
      BitSet compared = (BitSet) expected.clone();
      compared.set(0, changed.isEmpty() || run.isPresent() ? blocks : 0);
      BitSet differing = send(image, compared);
      differing.andNot(expected);
      return !differing.isEmpty();
    }
  }
}
