package dev.marmot.directory;

import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Collects the primary's changes into cuts. It reads in rounds until nothing changes during one.
 * The cut has then settled: it is the directory at one moment. Under constant writes it pauses the
 * application for that round. Only a writer that it cannot pause makes it send an unsettled cut.
 */
final class Capture {
  private static final int ROUNDS_BEFORE_PAUSE = 3;

  /** Rounds that outlast a slice get so many chances to become shorter before a pause. */
  private static final int LONG_ROUNDS_BEFORE_PAUSE = 8;

  private static final long SLICE_MILLIS = 1_000;

  // A pause has failed if paths go on changing for so many rounds and so long.
  private static final int PAUSED_ROUNDS = 4;
  private static final long PAUSED_MILLIS = 20;

  /**
   * While no response waits, the application runs for so many times the length of its last pause.
   */
  private static final int IDLE_SPACING = 9;

  /** While no response waits, a cut has this long to settle despite another writer. */
  private static final long IDLE_PATIENCE_MILLIS = 5_000;

  /**
   * A response waits this long for a gap in another writer's commits before its database is locked.
   */
  private static final long LOCK_AFTER_MILLIS = 2_000;

  // A burst writes a file of more than so many bytes, for at most so long, without such a gap.
  private static final long BURST_BYTES = 256 << 10;
  private static final long BURST_MILLIS = 2_000;
  private static final long QUIET_MILLIS = 100;

  private static final long LOCK_WARNING_MILLIS = 5_000;
  private static final long UNSETTLED_WARNING_MILLIS = 60_000;

  private final ReplicaParts parts;
  private final FileTree tree;
  private final Manifest manifest;
  private final PathReader reader;

  /** All paths in which the manifest may differ from the directory, as of the last events. */
  private final NavigableSet<String> due = new TreeSet<>();

  /** Those of them whose last read has failed. No cut is sent with any. */
  private final Set<String> invalid = new HashSet<>();

  /** Those that were created, removed or renamed since the last round. */
  private final List<String> named = new ArrayList<>();

  /** Those of them for which there is no reason but the sweep. */
  private final Set<String> swept = new HashSet<>();

  /** The swept paths whose content has turned out to differ, while no event explains that. */
  private final Set<String> unannounced = new HashSet<>();

  private final Map<String, Verification> rereads = new HashMap<>();
  private Attempt attempt = new Attempt(0);
  private long resumedAt;
  private long pausedFor;
  private String unsettledPath = "";
  private long unsettledUntil;

  /** How the open cut has gone so far. */
  private static final class Attempt {
    final long began;

    /** The paths that changed although the application was paused. */
    final Set<String> unpaused = new HashSet<>();

    Optional<String> busy = Optional.empty();
    boolean awaited;
    boolean needsPause;
    int rounds;
    long quietAt;

    Attempt(long began) {
      this.began = began;
    }
  }

  Capture(ReplicaParts parts, Scrubber scrubber) throws IOException {
    this.parts = parts;
    this.tree = parts.tree();
    this.manifest = parts.manifest();
    this.reader = new PathReader(parts, scrubber);
    // So that their pages are tracked before the application starts.
    manifest.databases().stream()
        .filter(item -> item.entry().getLength() >= PageTracker.URGENT_BYTES)
        .forEach(item -> due.add(item.path()));
  }

  void close() {
    reader.close();
  }

  /** Whether a cut might have something. */
  boolean hasWork() throws IOException {
    return parts.watcher().hasEvents()
        || !due.isEmpty()
        || !reader.commitsPending().isEmpty()
        || !reader.mapped().isEmpty();
  }

  /** Has the next cut look at a path that should be unchanged. */
  void sweep(String path) {
    if (due.add(path)) {
      swept.add(path);
    }
  }

  /** See {@link DatabaseReader#expectedPages}. */
  BlockSet expectedPages(String path) {
    return reader.expectedPages(path);
  }

  /** Has the next cut read all of a path. */
  void verify(String path, Verification run) {
    due.add(path);
    rereads.put(path, run);
  }

  boolean isVerifying() {
    return !rereads.isEmpty();
  }

  void begin() {
    attempt = new Attempt(parts.now());
  }

  /**
   * Returns whether the cut is complete; otherwise call again. It then covers everything that was
   * written before this call.
   *
   * @param awaited whether a response waits for it
   */
  boolean collect(CutWriter cut, boolean awaited) throws IOException {
    attempt.awaited = awaited;
    Set<String> mapped = new HashSet<>(parts.host().mappedPaths());
    mapped.addAll(parts.missed().withoutEvents());
    due.addAll(reader.mapped()); // a mapping that has ended may have had a last write
    swept.removeAll(reader.mapped());
    swept.removeAll(mapped);
    reader.mapped(mapped);
    if (!settle(cut)) {
      return false;
    }
    unannounced.forEach(parts.missed()::addWithoutEvent);
    unannounced.clear();
    Set<String> rewritten = reader.compareSkipped();
    due.addAll(rewritten);
    return rewritten.isEmpty();
  }

  private boolean settle(CutWriter cut) throws IOException {
    Set<String> changed = takeChanges();
    if (awaitsLargeFile(changed)) {
      return false;
    }
    // A pause cannot end a long transaction, but it can fall between two short ones.
    attempt.busy.ifPresent(
        path ->
            attempt.needsPause = changed.contains(path) && attempt.rounds >= ROUNDS_BEFORE_PAUSE);
    long end = parts.now() + SLICE_MILLIS;
    while (!attempt.needsPause) {
      if (round(cut)) {
        return true;
      }
      boolean late = parts.now() > end;
      attempt.needsPause =
          attempt.rounds >= (late ? LONG_ROUNDS_BEFORE_PAUSE : ROUNDS_BEFORE_PAUSE);
      if (late || attempt.busy.isPresent()) {
        return false;
      }
    }
    if (!parts.options().follows(DirectoryRule.PAUSE_TO_SETTLE)) {
      return round(cut) || endUnsettled(cut);
    }
    long start = parts.now();
    if (start < resumedAt + pausedFor * (attempt.awaited ? 1 : IDLE_SPACING)) {
      return false;
    }
    Runnable resume = parts.host().pauseApplication();
    try {
      return settlePaused(cut);
    } finally {
      resume.run();
      resumedAt = parts.now();
      pausedFor = resumedAt - start;
    }
  }

  /**
   * A cut for which no response waits lets a burst of writes end, so that it reads the file once.
   */
  private boolean awaitsLargeFile(Set<String> changed) throws IOException {
    if (attempt.awaited || attempt.rounds > 0 || age() > BURST_MILLIS) {
      return false;
    }
    for (String path : changed) {
      if (tree.root().resolve(path).toFile().length() > BURST_BYTES
          && !DatabaseFiles.isDatabase(tree, path)) {
        attempt.quietAt = parts.now() + QUIET_MILLIS;
        break;
      }
    }
    return parts.now() < attempt.quietAt;
  }

  private boolean settlePaused(CutWriter cut) throws IOException {
    long start = parts.now();
    var unused = takeChanges();
    for (int rounds = 1; !round(cut); rounds++) {
      long paused = parts.now() - start;
      if (attempt.busy.isPresent()) {
        takeChanges().stream().filter(attempt.busy.get()::equals).forEach(attempt.unpaused::add);
        return false;
      } else if (rounds > 1 && paused > (rounds < PAUSED_ROUNDS ? SLICE_MILLIS : PAUSED_MILLIS)) {
        boolean again = !attempt.unpaused.isEmpty();
        attempt.unpaused.addAll(due);
        if (again) {
          unsettledPath = due.first();
          unsettledUntil = parts.now() + UNSETTLED_WARNING_MILLIS;
        }
        return again && (attempt.awaited || age() > IDLE_PATIENCE_MILLIS) && endUnsettled(cut);
      }
    }
    return true;
  }

  /** Reads what is due, databases first. Returns whether the cut has settled. */
  private boolean round(CutWriter cut) throws IOException {
    if (attempt.rounds++ == 0 || parts.options().follows(DirectoryRule.REREAD_PENDING_COMMITS)) {
      due.addAll(reader.commitsPending());
    }
    due.addAll(reader.mapped());
    detachRenamed(cut);
    List<String> paths = new ArrayList<>();
    List<String> others = new ArrayList<>();
    for (String path : due) {
      (DatabaseFiles.isDatabase(tree, path) ? paths : others).add(path);
    }
    paths.addAll(others);
    attempt.busy = Optional.empty();
    for (String path : paths) {
      read(path, cut);
      if (attempt.busy.isPresent()) {
        return false;
      }
    }
    if (!paths.isEmpty()) {
      var unused = takeChanges();
    }
    // If nothing else changes, one commit of a database is a moment of the whole directory.
    boolean oneDatabase =
        paths.size() == 1
            && paths.containsAll(due)
            && manifest.is(paths.get(0), FileEntry.Kind.DATABASE);
    return due.isEmpty() || (oneDatabase && invalid.isEmpty());
  }

  private void detachRenamed(CutWriter cut) throws IOException {
    if (named.size() > 1) {
      for (Map.Entry<String, String> pair : Renames.among(named, tree, manifest).entrySet()) {
        String source = pair.getValue();
        tree.checkRemoval(source);
        if (manifest.is(source, FileEntry.Kind.DATABASE)) {
          DatabaseFiles.SUFFIXES.forEach(suffix -> due.add(source + suffix));
        }
        cut.detach(source, pair.getKey());
        due.add(source);
        due.add(pair.getKey());
      }
    }
    named.clear();
  }

  private void read(String path, CutWriter cut) throws IOException {
    Optional<Manifest.Item> known = manifest.find(path);
    boolean lock = attempt.awaited && attempt.unpaused.contains(path) && age() > LOCK_AFTER_MILLIS;
    long before = cut.pieces().bytes();
    long read = parts.counts().readBytes.sum();
    long blocks = cut.blocks();
    boolean unsuspected =
        swept.remove(path) && !reader.commitsPending().contains(path) && !tree.isUncopied(path);
    invalid.add(path);
    try {
      if (reader.read(path, known, cut, Optional.ofNullable(rereads.get(path)), lock)) {
        rereads.remove(path);
        invalid.remove(path);
        // For a mapped file, a difference stands for the event.
        if (!reader.mapped().contains(path) || cut.pieces().bytes() == before) {
          due.remove(path);
        }
      }
    } catch (BusyDatabaseException e) {
      attempt.busy = Optional.of(path);
    }
    // A long write raises its event only when it ends.
    if (unsuspected
        && cut.blocks() > blocks
        && tree.stat(path).filter(stat -> stat.age().compareTo(PathReader.QUIET) > 0).isPresent()) {
      unannounced.add(path);
    }
    parts
        .counts()
        .charge(path, parts.counts().readBytes.sum() - read, cut.pieces().bytes() - before);
    Optional<Manifest.Item> now = cut.pieces().bytes() == before ? known : manifest.find(path);
    boolean switched = isDatabase(known) != isDatabase(now);
    for (String suffix : DatabaseFiles.SUFFIXES) {
      // Whether these replicate as files of their own depends on this path.
      if (switched || (now.isEmpty() && manifest.find(path + suffix).isPresent())) {
        due.add(path + suffix);
      }
    }
  }

  private static boolean isDatabase(Optional<Manifest.Item> item) {
    return item.isPresent() && item.get().kind() == FileEntry.Kind.DATABASE;
  }

  /** Returns the paths that have changed since the last call; they are due. */
  private Set<String> takeChanges() throws IOException {
    TreeWatcher.Events events = parts.watcher().drain();
    Set<String> changed = ChangedPaths.of(events, tree, manifest);
    swept.removeAll(changed);
    unannounced.removeAll(changed);
    invalid.addAll(reader.check(events));
    for (String path : List.copyOf(changed)) {
      if (!events.has(path, Inotify.ATTRIBUTES) && reader.awaitsCommit(path)) {
        changed.remove(path);
      }
    }
    changed.stream().filter(path -> events.has(path, Inotify.NAMED)).forEach(named::add);
    due.addAll(invalid);
    due.addAll(changed);
    return changed;
  }

  /**
   * Makes the best of a cut that does not settle, if each database is at a commit. It adds the
   * files that have appeared, so that no row arrives without the file that preceded it.
   */
  private boolean endUnsettled(CutWriter cut) throws IOException {
    for (String path : invalid.isEmpty() ? List.copyOf(due) : List.<String>of()) {
      if (tree.stat(path).isPresent() && !DatabaseFiles.isDatabase(tree, path)) {
        read(path, cut);
      }
    }
    return invalid.isEmpty();
  }

  /** For how many milliseconds the open cut has been collected. */
  long age() {
    return parts.now() - attempt.began;
  }

  /** Why cuts do not complete. */
  Optional<String> problem() {
    return attempt
        .busy
        .filter(path -> age() > LOCK_WARNING_MILLIS)
        .map(
            path ->
                "responses wait for %s, which the application has locked for %d s without a journal; if it never unlocks it, use another journal_mode than MEMORY or OFF, or add the file to --exclude"
                    .formatted(path, age() / 1000));
  }

  Stream<String> warnings() {
    Stream<String> unsettled =
        parts.now() >= unsettledUntil
            ? Stream.empty()
            : Stream.of(
                "cuts do not settle, so a failover can combine files of different moments: %s keeps changing while the application is paused; start its writer from --exec, or add the path to --exclude"
                    .formatted(unsettledPath));
    return Stream.concat(unsettled, reader.warnings());
  }
}
