package dev.marmot.node.cluster.peer;

import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.FileInDoubtException;
import dev.marmot.sqlite.machine.store.ConflictRetention;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the retention of the conflict log on a thread of its own. Thread-safe. */
public final class ConflictArchiver implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ConflictArchiver.class);
  private static final Duration IDLE = Duration.ofSeconds(2);

  /** Leaves the write lock to the application between two batches. */
  private static final Duration BUSY = Duration.ofMillis(20);

  private final ConflictRetention retention;
  private final ConflictSharing sharing;
  private final ScheduledExecutorService thread;
  private Duration pause = IDLE;

  public ConflictArchiver(NodeId self, ConflictRetention retention, ConflictSharing sharing) {
    this.retention = retention;
    this.sharing = sharing;
    this.thread = JobThread.open(self + "-conflict-archive");
  }

  public void start() {
    JobThread.repeat(thread, "archiving conflicts", Duration.ZERO, () -> pause, this::round);
  }

  private void round() {
    pause = IDLE; // also after a failure
    try {
      pause = retention.step(sharing::isShared) ? BUSY : IDLE;
    } catch (FileInDoubtException e) {
      log.atDebug().setCause(e).log("conflicts not archived"); // readiness reports the file
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
