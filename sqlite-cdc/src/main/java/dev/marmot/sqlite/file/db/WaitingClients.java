package dev.marmot.sqlite.file.db;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The clients that wait until the commits in a file are replicated. Marmot's waits for the
 * application end early when they hold these up. Thread-safe.
 */
public final class WaitingClients {
  /** A client is held up after this time, and so is a reader long-running then. */
  public static final Duration PATIENCE = Duration.ofSeconds(1);

  private static final Map<Path, WaitingClients> BY_FILE = new ConcurrentHashMap<>();

  @GuardedBy("this")
  private int count;

  @GuardedBy("this")
  private long sinceNanos;

  private WaitingClients() {}

  /** The same object for all users of a file in this process. */
  public static WaitingClients of(Path database) {
    return BY_FILE.computeIfAbsent(database.toAbsolutePath(), path -> new WaitingClients());
  }

  /** One begins to wait. */
  public synchronized void add() {
    if (count++ == 0) {
      sinceNanos = System.nanoTime();
    }
  }

  /**
   * One has ended.
   *
   * @param served false if it has given up
   */
  public synchronized void remove(boolean served) {
    count--;
    sinceNanos = served ? System.nanoTime() : sinceNanos;
  }

  /** Whether some wait, and none was served for a while. */
  public boolean areHeldUp() {
    return heldUpFor().compareTo(PATIENCE) >= 0;
  }

  /** The time in which some have waited and none was served. */
  synchronized Duration heldUpFor() {
    return Duration.ofNanos(count > 0 ? System.nanoTime() - sinceNanos : 0);
  }
}
