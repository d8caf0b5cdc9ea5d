package dev.marmot.node.backup.feed;

import dev.marmot.node.backup.store.StoreCheck;
import dev.marmot.node.backup.store.StoreCheck.DamagedFileException;
import java.io.IOException;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link StoreCheck} from time to time, while changes are shipped. Thread-safe. */
final class BackupCheck {
  private static final Logger log = LoggerFactory.getLogger(BackupCheck.class);

  private final DueTask task;
  private final StoreCheck check;
  private final StoreIncidents incidents;
  private volatile long goodMillis;
  private volatile Optional<Exception> fault = Optional.empty();

  BackupCheck(DueTask task, StoreCheck check, StoreIncidents incidents) {
    this.task = task;
    this.check = check;
    this.incidents = incidents;
  }

  /** There is a new snapshot. */
  void makeDue() {
    task.makeDue();
  }

  /** Starts a check if one is due. */
  void step(String history) {
    task.startIfDue(() -> run(history));
  }

  private void run(String history) {
    try {
      check.run(history);
      goodMillis = System.currentTimeMillis();
      fault = Optional.empty();
    } catch (IOException | RuntimeException e) {
      if (!Thread.currentThread().isInterrupted()) {
        log.atWarn()
            .addKeyValue("reason", e.getMessage())
            .log("the newest backup failed its check");
        if (e instanceof DamagedFileException) {
          incidents.damaged(String.valueOf(e.getMessage()));
        }
        fault = Optional.of(e);
      }
    }
  }

  /** Another node checks from now on, or this one again when its work resumes. */
  void stop() {
    if (fault.isPresent()) {
      task.makeDue();
    }
    task.interrupt();
    fault = Optional.empty();
  }

  /** Whether the last check that has ended has failed. */
  boolean hasFailed() {
    return fault.isPresent();
  }

  /** Another sample of the chunks might not find that one again. */
  boolean foundDamagedChunk() {
    return fault.filter(it -> it instanceof DamagedFileException e && e.isShared()).isPresent();
  }

  /** When the last good check ended; 0 for none. */
  long goodMillis() {
    return goodMillis;
  }

  Stream<String> warnings() {
    return fault.stream()
        .map(Exception::getMessage)
        .map(
            "the newest backup in the snapshot store has failed its check: %s; Marmot stores a new snapshot; check the store's disk and its expiry rules"
                ::formatted);
  }
}
