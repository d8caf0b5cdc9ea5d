package dev.marmot.node.upgrade;

import dev.marmot.raft.JobThread;
import dev.marmot.raft.file.DurableFile;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.file.db.PageCopy;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The copy of every file that the migration changes, kept until the node replicates. Immutable. */
public final class FormatOneCopy {
  private static final Logger log = LoggerFactory.getLogger(FormatOneCopy.class);
  private static final Duration CHECK_EVERY = Duration.ofSeconds(1);

  private final Path directory;

  /**
   * @param directory of the node
   */
  public FormatOneCopy(Path directory) {
    this.directory = directory;
  }

  Path path() {
    return directory.resolve("format-1");
  }

  /** Replaces the copy of an earlier attempt, which has changed nothing. */
  void make(Path database, boolean withDirectory) throws IOException {
    try {
      FileTrees.delete(path());
      PrivateFiles.directory(path());
      PageCopy.copy(database, PrivateFiles.create(path().resolve("database")));
      for (String name : List.of("identity", "epoch", "generation")) {
        if (withDirectory && Files.exists(directory.resolve(name))) {
          DurableFile.write(path().resolve(name), Files.readAllBytes(directory.resolve(name)));
        }
      }
    } catch (IOException | SqliteReplicationException e) {
      FileTrees.delete(path());
      throw new IOException(
          ("cannot migrate from format 1: the copy of %s in %s failed (%s); nothing was changed;"
                  + " make room there for %d bytes and start again")
              .formatted(database, path(), e.getMessage(), Files.size(database)),
          e);
    }
  }

  /** Deletes the copy once the condition holds, unless the result is closed before. */
  public AutoCloseable deleteWhen(String node, BooleanSupplier succeeded) {
    if (!Files.exists(path())) {
      return () -> {};
    }
    ScheduledExecutorService timer = JobThread.open(node + "-upgrade");
    JobThread.repeat(
        timer,
        "deleting the copy of format 1",
        Duration.ZERO,
        CHECK_EVERY,
        () -> {
          if (succeeded.getAsBoolean()) {
            delete();
            timer.shutdown();
          }
        });
    return timer::shutdownNow;
  }

  private void delete() {
    try {
      FileTrees.delete(path());
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot delete %s: %s; delete it by hand".formatted(path(), e.getMessage()), e);
    }
    log.atInfo().addKeyValue("copy", path()).log("upgrade from format 1 complete; copy deleted");
  }
}
