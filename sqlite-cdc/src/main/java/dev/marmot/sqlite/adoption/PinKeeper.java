package dev.marmot.sqlite.adoption;

import java.sql.SQLException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the pin on, on a thread of its own. An application that runs {@code PRAGMA
 * wal_checkpoint(TRUNCATE)} holds the write lock until no reader needs the write-ahead log, and
 * tells nobody; everybody else who could move the pin may be waiting for that lock.
 */
final class PinKeeper implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PinKeeper.class);
  private static final long PAUSE_MILLIS = 100;

  private final ScheduledExecutorService thread;

  /**
   * Begins.
   *
   * @param known the schema under which the pin may move
   */
  PinKeeper(String name, Pin pin, Supplier<Header> known) {
    this.thread =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread keeper = new Thread(task, name + "-pin");
              keeper.setDaemon(true);
              return keeper;
            });
    var unused =
        thread.scheduleWithFixedDelay(
            () -> move(pin, known.get()), PAUSE_MILLIS, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
  }

  static void move(Pin pin, Header known) {
    try {
      var unused = pin.renew(known);
    } catch (SQLException e) {
      log.atDebug().setCause(e).log("pin not moved"); // whoever needs the file is told
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
    try {
      var unused = thread.awaitTermination(1, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
