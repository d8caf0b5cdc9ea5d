package dev.marmot.directory;

import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotLinkException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Reads one path of the primary at a time, and puts what differs from the manifest in a cut. */
final class PathReader {
  /** A file that has been quiet for so long is synced, so that its stamp can vouch for it. */
  static final Duration QUIET = Duration.ofSeconds(5);

  /** From this size on, reading a database whole is worth a warning. */
  static final long LARGE_BYTES = 64 << 20;

  /** A tracker holds up to four files open, and all together get a third of the limit. */
  private static final long MAX_TRACKED = Libc.openFileLimit() / 12;

  private final ReplicaParts parts;
  private final FileTree tree;
  private final Manifest manifest;
  private final BlockComparison comparison;
  private final GrowingFiles growing;
  private final Scrubber scrubber;

  /** Elsewhere the first write through mmap after a sync changes the stamp. */
  private final boolean onTmpfs;

  private Set<String> mapped = Set.of();

  private final Map<String, DatabaseReader> databases = new TreeMap<>();

  /** The databases whose trackers follow events, the least recently read one first. */
  private final Set<DatabaseReader> tracked = new LinkedHashSet<>();

  private final Set<String> unchecked = new HashSet<>();
  private final Set<String> commitsPending = new HashSet<>();

  PathReader(ReplicaParts parts, Scrubber scrubber) throws IOException {
    this.scrubber = scrubber;
    this.parts = parts;
    this.tree = parts.tree();
    this.manifest = parts.manifest();
    this.comparison = new BlockComparison(parts);
    this.growing = new GrowingFiles(parts, comparison);
    this.onTmpfs = mayBeTmpfs(tree.root());
  }

  private static boolean mayBeTmpfs(Path root) {
    try {
      return Files.getFileStore(root).type().equals("tmpfs");
    } catch (IOException e) { // in a chroot, the table of mounts lacks the top one
      return true;
    }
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
      boolean renamed = stat.get().type() == FileStat.Type.FILE && cut.attach(path);
      if (renamed) {
        forget(path);
      }
      return new Visit(path, stat.get(), renamed ? manifest.find(path) : known, cut, run)
          .read(lock);
    } catch (AccessDeniedException e) {
      tree.unreadable(path);
      return true;
    } catch (NoSuchFileException | NotLinkException e) {
      return false;
    }
  }

  private void forget(String path) {
    DatabaseReader database = databases.remove(path);
    if (database != null) {
      database.close();
      tracked.remove(database);
    }
    unchecked.remove(path);
    commitsPending.remove(path);
  }

  void close() {
    databases.values().forEach(DatabaseReader::close);
  }

  /** Checks the databases that were read before these events; returns those to read again. */
  Set<String> check(TreeWatcher.Events events) {
    Set<String> again = new HashSet<>(unchecked);
    // Another file may have this name, or events were lost.
    events.paths().stream().filter(path -> events.has(path, Inotify.NAMED)).forEach(this::forget);
    for (String path : again.toArray(String[]::new)) {
      DatabaseReader database = databases.get(path);
      if (database != null && database.check(events)) {
        again.remove(path);
        if (database.wasPartial()) {
          scrubber.readInPart(path);
        } else {
          scrubber.readWhole(path);
        }
      }
    }
    unchecked.clear();
    return again;
  }

  /** See {@link DatabaseReader#expectedPages}. */
  BlockSet expectedPages(String path) {
    DatabaseReader database = databases.get(path);
    return database == null ? new BlockSet() : database.expectedPages();
  }

  /** Whether a path is a database that only an open transaction has written since it was read. */
  boolean awaitsCommit(String path) throws IOException {
    DatabaseReader database = databases.get(path);
    boolean awaits = database != null && database.awaitsCommit();
    if (awaits) {
      commitsPending.add(path);
    }
    return awaits;
  }

  /** Names the large databases that have to be read whole for each commit. */
  Stream<String> warnings() {
    return Stream.concat(
        growing.warnings(),
        databases.entrySet().stream()
            .filter(one -> one.getValue().fullReadsInARow() >= 10)
            .map(
                one ->
                    "%s is read whole after each commit, which delays responses; use journal_mode=WAL or DELETE, and not synchronous=OFF"
                        .formatted(one.getKey())));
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
      parts.host().beforeRead();
      parts.owners().describe(tree.resolve(path), stat, known.map(Manifest.Item::entry), entry);
      if (stat.type() != FileStat.Type.FILE) {
        forget(path);
        readMetadata();
        return true;
      } else if (stat.length() > DirectoryLimits.FILE_BYTES) {
        throw new IOException(DirectoryLimits.tooLarge(path, DirectoryLimits.FILE_BYTES));
      }
      tree.copied(path);
      boolean stampTells =
          !DatabaseFiles.hasSidecarPages(tree, path) && !(onTmpfs && mapped.contains(path));
      boolean synced = stampTells && known.isPresent() && known.get().stamp() == stat.stamp();
      boolean stamped =
          synced
              || (stampTells
                  && known.isPresent()
                  && Optional.ofNullable(databases.get(path))
                      .filter(it -> it.hasStamp(stat.stamp()))
                      .isPresent());
      boolean quiet = stampTells && stat.age().compareTo(QUIET) > 0;
      boolean unchanged = stamped && run.isEmpty();
      Optional<DatabaseFiles.Header> header =
          unchanged ? Optional.empty() : DatabaseFiles.header(tree, path);
      if (header.isPresent()) {
        return readDatabase(
            database(header.get().pageSize()), stampTells && stat.isStampReliable(), lock);
      } else if (quiet && !synced) {
        FileTree.sync(tree.resolve(path)); // first, so that a later write through mmap shows
      }
      if (!unchanged) {
        readFile(stamped, quiet || run.isPresent() || mapped.contains(path));
      } else {
        commitsPending.remove(path);
        keepContent();
        if (before().getKind() == FileEntry.Kind.DATABASE
            && stat.length() >= PageTracker.URGENT_BYTES
            && !databases.containsKey(path)) {
          database(before().getBlockSize()).beginAt(stat.stamp());
        }
      }
      if (quiet && (written || !synced) && !scrubber.isUnchecked(path)) {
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

    /** An entry of format 4 gets its owner. */
    private void keepContent() throws IOException {
      entry.mergeFrom(before().toBuilder().clearOwner().build()).setMode(stat.mode());
      writeIfChanged();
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
        BlockSet blocks = BlockSet.from(whole ? 0 : growing.skip(before(), content.length()));
        blocks.add(0); // a header can change, and change back
        if (send(content, blocks, new BlockSet())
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

    /** Sends those of the blocks that differ. Returns whether one of them was not expected to. */
    private boolean send(FileContent content, BlockSet blocks, BlockSet expected)
        throws IOException {
      boolean[] surprise = {false};
      blocks.forEachRun(
          content.blocks(),
          (from, to) ->
              comparison.compare(
                  content,
                  id,
                  from,
                  to,
                  (block, data, hash) -> {
                    write();
                    cut.put(id, block, data, hash);
                    surprise[0] |= !expected.contains(block);
                  }));
      return surprise[0];
    }

    private DatabaseReader database(int pageSize) {
      DatabaseReader found = databases.get(path);
      if (found != null
          && (found.pageSize() != pageSize || before().getKind() != FileEntry.Kind.DATABASE)) {
        forget(path);
      }
      DatabaseReader database =
          databases.computeIfAbsent(path, same -> new DatabaseReader(parts, path, pageSize));
      if (!tracked.remove(database) && tracked.size() >= MAX_TRACKED) {
        DatabaseReader oldest = tracked.iterator().next();
        tracked.remove(oldest);
        oldest.stopTracking();
      }
      tracked.add(database);
      return database;
    }

    private boolean readDatabase(DatabaseReader database, boolean stampHolds, boolean lock)
        throws IOException {
      if (run.isEmpty() && awaitsCommit(path)) {
        keepContent();
        return true;
      } else if (mapped.contains(path) || parts.missed().paths().contains(path)) {
        database.distrust();
      }
      boolean[] surprise = {false};
      boolean read =
          database.read(
              stampHolds ? stat.stamp() : FileStat.UNVERIFIED,
              lock,
              (image, changed) -> surprise[0] = sendPages(image, changed));
      var unused =
          database.isCommitPending() ? commitsPending.add(path) : commitsPending.remove(path);
      if (read) {
        unchecked.add(path);
        run.filter(verify -> surprise[0]).ifPresent(verify -> verify.differs(path));
      }
      return read;
    }

    /** Returns whether a page differs that is not among the changed ones. */
    private boolean sendPages(DatabaseImage image, BlockSet changed) throws IOException {
      FileEntry before = before();
      describe(FileEntry.Kind.DATABASE, image);
      // A checkpoint changes only the time.
      if (!before.toBuilder().setModifiedNanos(stat.modified()).build().equals(entry.build())) {
        write();
      }
      changed.addFrom(FileBlocks.count(before));
      return send(image, run.isPresent() ? BlockSet.from(0) : changed, changed);
    }
  }
}
