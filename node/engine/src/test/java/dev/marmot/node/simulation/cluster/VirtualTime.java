package dev.marmot.node.simulation.cluster;

import dev.marmot.sqlite.file.bookkeeping.SchemaScheduler;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * The clock and the background work of one simulated store. Time passes only when the schedule says
 * so, or while the store waits. Confined to the simulation's thread.
 */
public final class VirtualTime implements InstantSource, SchemaScheduler {
  private Instant now = Instant.EPOCH;
  private Runnable background = () -> {};
  private Runnable beforeLock = () -> {};

  @Override
  public Instant instant() {
    return now;
  }

  @Override
  public boolean schedule(Runnable task) {
    background = task;
    return true;
  }

  @Override
  public void sleep(Duration time) {
    now = now.plus(time);
  }

  @Override
  public void beforeLock() {
    beforeLock.run();
  }

  void runBeforeLocks(Runnable action) {
    beforeLock = action;
  }

  /** Advances the read snapshot of the store that was opened last. */
  void runBackground() {
    background.run();
  }
}
