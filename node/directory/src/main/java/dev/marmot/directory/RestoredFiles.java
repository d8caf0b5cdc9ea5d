package dev.marmot.directory;

import dev.marmot.directory.BackupDifference.Change;
import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Remembers how a restore has left each path, to tell a later write from a path that did not come
 * back. Confined to the directory's thread.
 */
public final class RestoredFiles {
  private final ManifestSql sql;
  private final FileTree tree;

  /**
   * The first paths that differ by more than their owner, permissions or time. Immutable.
   *
   * @param explained those that were written after the restore
   */
  public record Differing(List<String> explained, List<String> unexplained) {}

  RestoredFiles(BackupDifference restored, FileTree tree) {
    this.sql = restored.backup().sql();
    this.tree = tree;
  }

  /** The restore has just made this change. */
  void note(Change change) throws IOException {
    if (change.changesContent()) {
      sql.update(
          "INSERT OR REPLACE INTO restored VALUES(?, ?, ?)",
          change.path(),
          stamp(change.path()),
          change.present().toByteArray());
    }
  }

  Differing judge(BackupDifference now) throws IOException {
    List<String> explained = new ArrayList<>();
    List<String> unexplained = new ArrayList<>();
    for (List<Change> page = now.after(0);
        !page.isEmpty();
        page = now.after(page.get(page.size() - 1).number())) {
      for (Change change : page) {
        // A directory stays if it has files that do not replicate.
        boolean stays = change.removes() && change.present().getKind() == FileEntry.Kind.DIRECTORY;
        if (change.changesContent() && !stays) {
          List<String> paths = isWrittenSince(change) ? explained : unexplained;
          if (paths.size() < BackupDifference.MAX_LISTED) {
            paths.add(change.path());
          }
        }
      }
    }
    return new Differing(explained, unexplained);
  }

  /**
   * A path that needed no restore differs only if it was written since. So does a removed one that
   * has a new entry, even if it is gone again.
   */
  private boolean isWrittenSince(Change change) throws IOException {
    return sql.number(
            "SELECT count(*) FROM restored WHERE path = ? AND stamp = ? AND (? OR former = ?)",
            change.path(),
            stamp(change.path()),
            change.removes() ? 0 : 1,
            change.present().toByteArray())
        == 0;
  }

  /** A commit may change only the write-ahead log of a database. */
  private long stamp(String path) throws IOException {
    long stamp = 0;
    for (String file : List.of(path, path + DatabaseFiles.WAL)) {
      stamp = 31 * stamp + tree.stat(file).map(FileStat::stamp).orElse(FileStat.UNVERIFIED);
    }
    return stamp;
  }
}
