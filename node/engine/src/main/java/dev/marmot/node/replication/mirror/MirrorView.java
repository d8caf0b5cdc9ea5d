package dev.marmot.node.replication.mirror;

import dev.marmot.sqlite.mirror.storage.SpoolSpan;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What the threads that read the feed know of the mirror. Thread-safe. */
public final class MirrorView {
  /** A mirror that can be read. Immutable. */
  public record Ready(Path file, SpoolSpan span) {}

  private @Nullable Ready ready;
  private String waiting = "its mirror is being built";

  synchronized void show(Path file, SpoolSpan span) {
    Ready now = new Ready(file, span);
    if (!now.equals(ready)) {
      ready = now;
      notifyAll();
    }
  }

  synchronized void hide(String why) {
    ready = null;
    waiting = why;
    notifyAll();
  }

  public synchronized Optional<Ready> ready() {
    return Optional.ofNullable(ready);
  }

  /** Why there is none; empty when there is. */
  public synchronized String waiting() {
    return ready == null ? waiting : "";
  }

  /** Returns when the mirror stands behind a position, or is gone, or the time is over. */
  public synchronized void await(long position, Duration limit) throws InterruptedException {
    long deadline = System.nanoTime() + limit.toNanos();
    while (ready != null && ready.span().newest() <= position && deadline - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
    }
  }
}
