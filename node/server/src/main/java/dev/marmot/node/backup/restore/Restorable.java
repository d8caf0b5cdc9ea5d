package dev.marmot.node.backup.restore;

import dev.marmot.node.backup.save.BackupSource;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.proto.v1.DataChanges;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** What a restore does differently for a database and a directory. Calls block; one at a time. */
public interface Restorable {
  /**
   * Data that has been checked, and is ready to be restored. Immutable.
   *
   * @param paths to which the restore is limited; none for everything
   * @param cluster the id of the one that made the backup; empty if it is not known
   */
  record Staged(
      Path file,
      List<String> paths,
      String description,
      List<String> warnings,
      String cluster,
      Optional<Instant> time) {}

  /**
   * What a restore will do. Immutable.
   *
   * @param leftOut the tables that will still differ, with the most rows
   * @param indexes the search indexes that must be created anew
   */
  record Preview(
      Staged staged,
      DataChanges changes,
      List<String> warnings,
      Map<String, Long> leftOut,
      Set<String> indexes) {}

  /**
   * Checks a backup.
   *
   * @param paths as the operator has written them
   * @param scratch a directory that lasts as long as the result; a backup in it may be changed
   */
  Staged stage(Path backup, List<String> paths, Path scratch) throws IOException;

  /** Throws whatever would keep it from being restored. Writes go on meanwhile. */
  Preview preview(Staged staged, LongWork.Task task) throws IOException;

  /** How a file or folder that the node has set aside differs from the cluster. */
  DataChanges compareAside(Path item, Path scratch, LongWork.Task task)
      throws IOException, InterruptedException;

  /** Makes backups of what restoring it can change. */
  BackupSource backups(Staged staged, Path scratch) throws IOException;

  /**
   * Writes it as the application would, so that it replicates. It can be repeated.
   *
   * @param alone whether all applications are known to be stopped
   */
  Written apply(Preview preview, boolean alone, LongWork.Task task) throws IOException;

  /** A backup that has been written, and what applications write until it is checked. */
  interface Written extends AutoCloseable {
    /** Call once, when it has replicated. */
    Differences check() throws IOException;

    @Override
    void close();
  }

  /**
   * The tables or paths that differ from the backup, other than the preview has said. Immutable.
   *
   * @param explained those in which later writes explain all differences
   */
  record Differences(List<String> explained, List<String> unexplained) {}
}
