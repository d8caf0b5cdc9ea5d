package dev.marmot.shaded.ratis.util;

import dev.marmot.raft.JobThread;
import dev.marmot.shaded.ratis.util.function.CheckedConsumer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Takes the place of the class of this name in Ratis 3.3.0, which tells the server for how long the
 * process stood still, so that its leaders step down after seconds. Ratis' own class looks three
 * times a second and asks the garbage collectors each time: a twentieth of what a node costs at
 * rest. Thread-safe.
 */
public final class JvmPauseMonitor {
  private static final Duration EVERY = Duration.ofSeconds(1);

  private final CheckedConsumer<TimeDuration, IOException> server;
  private final ScheduledExecutorService thread;
  private volatile long lookedNanos;

  private JvmPauseMonitor(Builder made) {
    this.server = made.server;
    this.thread = JobThread.open(made.name + "-pauses");
  }

  /** How Ratis makes one. */
  public static Builder newBuilder() {
    return new Builder();
  }

  /** Begins to look. */
  public void start() {
    lookedNanos = System.nanoTime();
    JobThread.repeat(thread, "looking for pauses", EVERY, EVERY, this::look);
  }

  private void look() {
    long before = lookedNanos;
    lookedNanos = System.nanoTime();
    try {
      long late = lookedNanos - before - EVERY.toNanos();
      server.accept(TimeDuration.valueOf(late, TimeUnit.NANOSECONDS));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Looks no more. */
  public void stop() {
    thread.shutdownNow();
  }

  /** What Ratis says of it. Confined to one thread. */
  public static final class Builder {
    private Object name = "";
    private CheckedConsumer<TimeDuration, IOException> server = late -> {};

    private Builder() {}

    /** That of the server. */
    public Builder setName(Object name) {
      this.name = name;
      return this;
    }

    /** Has no effect: the server itself logs the pauses that matter. */
    public Builder setSleepDeviationThreshold(TimeDuration unused) {
      return this;
    }

    /** Who is told, at each look, how late it comes. */
    public Builder setHandler(CheckedConsumer<TimeDuration, IOException> server) {
      this.server = server;
      return this;
    }

    /** It does nothing before its start. */
    public JvmPauseMonitor build() {
      return new JvmPauseMonitor(this);
    }
  }
}
