package dev.marmot.directory;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.marmot.proto.v1.DataChanges;
import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * The paths in which a backup differs from a manifest. It compares hashes, and reads no file. Used
 * by one thread at a time.
 */
public final class BackupDifference implements AutoCloseable {
  private static final int PAGE = 256;
  static final int MAX_LISTED = 100;
  private static final String FIND =
      """
      CREATE TEMP TABLE difference AS SELECT * FROM (
        SELECT b.path, b.id, b.entry AS wanted, ifnull(l.entry, x'') AS present,
            (SELECT count(*) FROM main.block k WHERE k.entry = b.id AND k.hash IS NOT
              (SELECT hash FROM live.block WHERE entry = l.id AND number = k.number)) AS blocks
          FROM main.entry b LEFT JOIN live.entry l ON l.path = b.path AND l.kind > 0 ORDER BY b.path)
        WHERE blocks > 0 OR wanted != present;
      INSERT INTO difference SELECT path, 0, x'', entry, 0 FROM live.entry
        WHERE kind > 0 AND path NOT IN (SELECT path FROM main.entry) ORDER BY path DESC;
      CREATE TEMP TABLE restored(path TEXT PRIMARY KEY, stamp INTEGER, former BLOB);
      """;

  private final BackupFile backup;
  private final Predicate<String> replicates;
  private final PathScope scope;
  private final DataChanges.Builder summary = DataChanges.newBuilder();
  private final AtomicLong bytes = new AtomicLong();
  final AtomicLong written = new AtomicLong();

  /**
   * One path. The side that lacks it has the kind REMOVED. Immutable.
   *
   * @param blocks how many of the backup's differ
   */
  record Change(long number, String path, BackupFile.Item wanted, FileEntry present, long blocks) {
    boolean adds() {
      return present.getKind() == FileEntry.Kind.REMOVED;
    }

    boolean removes() {
      return wanted.entry().getKind() == FileEntry.Kind.REMOVED;
    }

    boolean changesContent() {
      FileEntry entry = wanted.entry();
      return blocks > 0
          || entry.getKind() != present.getKind()
          || entry.getLength() != present.getLength()
          || !entry.getTarget().equals(present.getTarget());
    }

    /** A checkpoint changes the time of a database, and no row. */
    private boolean changesMetadata() {
      FileEntry entry = wanted.entry();
      return entry.getMode() != present.getMode()
          || (entry.getKind() == FileEntry.Kind.FILE
              && entry.getModifiedNanos() != present.getModifiedNanos())
          || (entry.hasOwner()
              && !(entry.getOwner().equals(present.getOwner())
                  && entry.getSpecialMode() == present.getSpecialMode()));
    }
  }

  private BackupDifference(BackupFile backup, Predicate<String> replicates, PathScope scope) {
    this.backup = backup;
    this.replicates = replicates;
    this.scope = scope;
  }

  static BackupDifference find(
      Path file, Path manifest, Predicate<String> replicates, PathScope scope) throws IOException {
    BackupDifference difference =
        new BackupDifference(BackupFile.open(file, false), replicates, scope);
    try {
      difference.compare(manifest);
      return difference;
    } catch (IOException | RuntimeException e) {
      difference.close();
      throw e;
    }
  }

  private void compare(Path manifest) throws IOException {
    backup.sql().update("ATTACH ? AS live", manifest.toString());
    backup.sql().execute(FIND);
    backup.sql().commit();
    backup.sql().execute("DETACH live");
    for (List<Change> page = after(0);
        !page.isEmpty();
        page = after(page.get(page.size() - 1).number())) {
      for (Change change : page) {
        count(summary, change.path(), change.adds(), change.removes());
        bytes.addAndGet(change.changesContent() ? change.wanted().entry().getLength() : 0);
        if (change.blocks() * change.wanted().entry().getBlockSize() > DirectoryLimits.CUT_BYTES
            && backup
                    .sql()
                    .number(
                        "SELECT sum(length(data)) FROM block WHERE entry = ?", change.wanted().id())
                > DirectoryLimits.CUT_BYTES) {
          throw new IOException(
              "cannot restore %s into a running cluster: it differs by more than %d GiB; begin a new cluster from the backup"
                  .formatted(change.path(), DirectoryLimits.CUT_BYTES >> 30));
        }
      }
    }
  }

  static void count(DataChanges.Builder changes, String path, boolean adds, boolean removes) {
    long count;
    if (adds) {
      count = changes.setAddedPaths(changes.getAddedPaths() + 1).getAddedPaths();
    } else if (removes) {
      count = changes.setRemovedPaths(changes.getRemovedPaths() + 1).getRemovedPaths();
    } else {
      count = changes.setChangedPaths(changes.getChangedPaths() + 1).getChangedPaths();
    }
    if (count <= MAX_LISTED) {
      changes.addPathsBuilder().setPath(path).setKind(adds ? "add" : removes ? "remove" : "change");
    }
  }

  /** The next changes: first the backup's paths, parents first; then the removals, parents last. */
  List<Change> after(long number) {
    for (long from = number; ; from += PAGE) {
      List<Change> page =
          backup
              .sql()
              .query(
                  "SELECT rowid, * FROM difference WHERE rowid > ? ORDER BY rowid LIMIT ?",
                  BackupDifference::change,
                  from,
                  PAGE);
      List<Change> wanted = page.stream().filter(this::isWanted).toList();
      if (page.isEmpty() || !wanted.isEmpty()) {
        return wanted;
      }
    }
  }

  private static Change change(ResultSet row) throws SQLException, InvalidProtocolBufferException {
    return new Change(
        row.getLong(1),
        row.getString(2),
        new BackupFile.Item(row.getLong(3), FileEntry.parseFrom(row.getBytes(4))),
        FileEntry.parseFrom(row.getBytes(5)),
        row.getLong(6));
  }

  private boolean isWanted(Change change) {
    return replicates.test(change.path())
        && (scope.contains(change.path())
            ? change.changesContent() || change.changesMetadata()
            : change.adds() && scope.isBelow(change.path()));
  }

  /** The present paths below a directory that the backup does not have as one, parents last. */
  List<String> below(String path) {
    return backup
        .sql()
        .query(
            "SELECT path FROM difference WHERE path > ? AND path < ? ORDER BY path DESC",
            row -> row.getString(1),
            path + "/",
            path + "0");
  }

  /** Throws if a path of the scope lies below what is no longer a folder. */
  public void requireFolders() throws IOException {
    for (String path : scope.paths()) {
      for (Change above :
          backup
              .sql()
              .query(
                  "SELECT rowid, * FROM difference WHERE ? > path || '/' AND ? < path || '0'",
                  BackupDifference::change,
                  path,
                  path)) {
        if (!above.adds()
            && above.present().getKind() != FileEntry.Kind.DIRECTORY
            && !scope.contains(above.path())) {
          throw new IOException(
              "cannot restore %s: %s is no longer a folder; restore all of that with --path, or copy the file from the result of `marmot snapshot restore`"
                  .formatted(path, above.path()));
        }
      }
    }
  }

  BackupFile backup() {
    return backup;
  }

  public DataChanges summary() {
    return summary.build();
  }

  /** The length of the files that a restore writes. Thread-safe. */
  public long bytes() {
    return bytes.get();
  }

  /** Thread-safe. */
  public long writtenBytes() {
    return written.get();
  }

  @Override
  public void close() {
    backup.close();
  }
}
