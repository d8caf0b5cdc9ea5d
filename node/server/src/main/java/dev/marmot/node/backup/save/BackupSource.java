package dev.marmot.node.backup.save;

import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.proto.v1.SaveSnapshotReply;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** What a node takes its backups of: a database or a directory. Thread-safe. */
public interface BackupSource {
  /** For so long a backup may make no progress, unless it was given a timeout. */
  Duration STANDSTILL = Duration.ofSeconds(30);

  /**
   * The data at one position, in a scratch file that the caller deletes. Immutable.
   *
   * @param facts at least the position
   */
  record Copy(Path path, SaveSnapshotReply facts, Saving saving) {}

  /** Turns a copy into a backup file. */
  @FunctionalInterface
  interface Saving {
    /** The file appears whole and durable, or not at all. Returns further facts. */
    SaveSnapshotReply.Builder saveAs(Path target, boolean replace) throws IOException;
  }

  /** Blocks until it has one. */
  Copy copy(Optional<Duration> timeout, LongWork.Task task)
      throws IOException, InterruptedException;

  /** Whether a file is an earlier backup, and may be replaced. */
  boolean isBackup(Path file) throws IOException;

  /** Why no backup can be saved in a directory. */
  default Optional<String> refusal(Path directory) throws IOException {
    return Optional.empty();
  }
}
