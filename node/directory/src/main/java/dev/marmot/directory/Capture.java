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
 * Collects the primary's changes into cuts. It reads in rounds, databases first, until no path
 * changes meanwhile. The cut is then the directory at one moment. Under constant writes it ends
 * with a round that only adds files, so that no row arrives without the file that preceded it.
 */
final class Capture {
  private static final int FULL_ROUNDS = 3;

  /** For so long it goes on while paths are renamed, so as not to miss a file under both names. */
  private static final long RENAMES_MILLIS = 100;

  private static final long SLICE_MILLIS = 1_000;
  private static final long RECOVERY_MILLIS = 1_000;

  private static final long LARGE_FILE_BYTES = 8 << 20;
  private static final long LOCK_WARNING_MILLIS = 5_000;

  private final ReplicaParts parts;
  private final FileTree tree;
  private final Manifest manifest;
  private final PathReader reader;

  /** To be read before this cut is complete. */
  private final NavigableSet<String> due = new TreeSet<>();

  /** For the next cut. */
  private final Set<String> later = new HashSet<>();

  private final Map<String, Verification> rereads = new HashMap<>();
  private final Set<String> touched = new HashSet<>();
  private final Set<String> busy = new TreeSet<>();
  private int rounds;
  private long began;
  private boolean closing;
  private boolean databaseRead;

  Capture(ReplicaParts parts) {
    this.parts = parts;
    this.tree = parts.tree();
    this.manifest = parts.manifest();
    this.reader = new PathReader(tree, manifest);
  }

  /** Whether a cut might have something. */
  boolean hasWork() {
    return parts.watcher().hasEvents() || !later.isEmpty() || !reader.commitsPending().isEmpty();
  }

  /** Has the next cut look at a path. */
  void suspect(String path) {
    later.add(path);
  }

  /** Has the next cut read all of a path. */
  void verify(String path, Verification run) {
    later.add(path);
    rereads.put(path, run);
  }

  boolean isVerifying() {
    return !rereads.isEmpty();
  }

  /** The cut covers everything that was written before this call. */
  void begin() throws IOException {
    later.addAll(changes(parts.watcher().drain()));
    due.addAll(later);
    due.addAll(reader.commitsPending());
    later.clear();
    touched.clear();
    rounds = 0;
    began = parts.now();
    closing = false;
    databaseRead = false;
  }

  /** Returns false if a database is locked or keeps changing; call again then. */
  boolean collect(CutWriter cut) throws IOException {
    long end = parts.now() + SLICE_MILLIS;
    while (!due.isEmpty()) {
      if (parts.now() > end || !readDue(cut)) {
        return false;
      }
      planNextRound(parts.watcher().drain());
    }
    return true;
  }

  /** Leaves in the set what has to be read again. */
  private boolean readDue(CutWriter cut) throws IOException {
    List<String> databases = new ArrayList<>();
    List<String> others = new ArrayList<>();
    for (String path : due) {
      (DatabaseFiles.isDatabase(tree, path) ? databases : others).add(path);
    }
    busy.clear();
    for (String path : databases) {
      databaseRead = true;
      read(path, cut);
    }
    for (int i = 0; i < others.size() && busy.isEmpty(); i++) {
      read(others.get(i), cut);
    }
    return busy.isEmpty();
  }

  private void read(String path, CutWriter cut) throws IOException {
    due.remove(path);
    touched.add(path);
    if (closing && tree.stat(path).isEmpty() && !DatabaseFiles.isSidecar(tree, path)) {
      later.add(path);
      return;
    }
    boolean wasDatabase = manifest.is(path, FileEntry.Kind.DATABASE);
    try {
      if (reader.read(path, cut, Optional.ofNullable(rereads.get(path)))) {
        rereads.remove(path);
      } else {
        due.add(path);
      }
    } catch (BusyDatabaseException e) {
      due.add(path);
      busy.add(path);
      if (age() > RECOVERY_MILLIS && DatabaseFiles.isJournalValid(tree, path)) {
        DatabaseFiles.recover(tree, path); // its writer may have crashed
      }
    }
    if (wasDatabase != manifest.is(path, FileEntry.Kind.DATABASE)) {
      // Whether these are files of their own has changed.
      DatabaseFiles.SUFFIXES.forEach(suffix -> due.add(path + suffix));
    }
  }

  private void planNextRound(TreeWatcher.Events events) throws IOException {
    Set<String> changed = changes(events);
    later.addAll(changed);
    rounds++;
    boolean renames = events.named().stream().anyMatch(changed::contains);
    boolean oneDatabase = databaseRead && touched.size() == 1 && touched.containsAll(changed);
    boolean full = !closing && (rounds < FULL_ROUNDS || (renames && age() < RENAMES_MILLIS));
    if (!oneDatabase && (full || !closing || databaseRead)) {
      closing = !full;
      for (String path : List.copyOf(later)) {
        if ((full || !DatabaseFiles.isDatabase(tree, path)) && !isGrowing(path, events)) {
          later.remove(path);
          due.add(path);
        }
      }
    }
    databaseRead = false;
  }

  /** Reading an upload again and again would only delay the responses. */
  private boolean isGrowing(String path, TreeWatcher.Events events) {
    return touched.contains(path)
        && !events.named().contains(path)
        && manifest
            .find(path)
            .filter(item -> item.kind() == FileEntry.Kind.FILE)
            .filter(item -> item.entry().getLength() > LARGE_FILE_BYTES)
            .isPresent();
  }

  /** The paths that events concern: a write-ahead log stands for its database. */
  private Set<String> changes(TreeWatcher.Events events) {
    due.addAll(reader.check(events.paths()));
    Set<String> changed = new HashSet<>();
    for (String path : events.paths()) {
      Optional<String> database =
          DatabaseFiles.owner(path).filter(owner -> manifest.is(owner, FileEntry.Kind.DATABASE));
      if (database.isEmpty()) {
        changed.add(path);
      } else if (!path.endsWith(DatabaseFiles.JOURNAL)) { // a commit writes the database too
        changed.add(database.get());
      }
    }
    return changed;
  }

  /** For how many milliseconds the open cut has been collected. */
  long age() {
    return parts.now() - began;
  }

  /** Why cuts do not complete. */
  Optional<String> problem() {
    return busy.stream()
        .findFirst()
        .filter(path -> age() > LOCK_WARNING_MILLIS)
        .map(
            path ->
                "responses wait for %s, which the application has locked for %d s; if it never unlocks it, turn off locking_mode=EXCLUSIVE or add the file to --exclude"
                    .formatted(path, age() / 1000));
  }

  Stream<String> warnings() {
    return reader.warnings();
  }
}
