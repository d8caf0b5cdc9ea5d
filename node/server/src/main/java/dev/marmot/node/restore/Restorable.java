package dev.marmot.node.restore;

import dev.marmot.node.runtime.LongWork;
import dev.marmot.node.snapshot.BackupSource;
import dev.marmot.proto.v1.DataChanges;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** What a restore does differently for a database and a directory. Calls block; one at a time. */
public interface Restorable {
  /**
   * Data that has been checked, and is ready to be restored. Immutable.
   *
   * @param paths to which the restore is limited; none for everything
   */
  record Staged(Path file, List<String> paths, String description, List<String> warnings) {}

  /**
   * Checks a backup.
   *
   * @param paths as the operator has written them
   * @param scratch a directory that lasts as long as the result; a backup in it may be changed
   */
  Staged stage(Path backup, List<String> paths, Path scratch) throws IOException;

  /** What restoring it would change. Writes go on meanwhile. */
  DataChanges compare(Staged staged, LongWork.Task task) throws IOException, InterruptedException;

  /** The same for a file or folder that the node has set aside. */
  default DataChanges compareAside(Path item, Path scratch, LongWork.Task task)
      throws IOException, InterruptedException {
    return compare(stage(item, List.of(), scratch), task);
  }

  /** Makes backups of what restoring it can change. */
  BackupSource backups(Staged staged, Path scratch) throws IOException;

  /**
   * Writes it as the application would, so that it replicates. It can be repeated.
   *
   * @param alone whether all applications are known to be stopped
   */
  void apply(Staged staged, boolean alone, LongWork.Task task) throws IOException;
}
