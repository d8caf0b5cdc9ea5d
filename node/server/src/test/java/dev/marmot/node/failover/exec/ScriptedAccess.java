package dev.marmot.node.failover.exec;

import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.node.failover.primary.WriteAccess.View;
import dev.marmot.node.failover.primary.WriterRole;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/** A role and a lease that a test sets. */
final class ScriptedAccess implements WriteAccess {
  static final Duration LEASE = Duration.ofSeconds(8);

  final List<Duration> stepDowns = new CopyOnWriteArrayList<>();
  volatile Supplier<Optional<Duration>> lease = () -> Optional.of(Duration.ZERO);
  volatile boolean hasSuccessor;
  private volatile View view = new View(WriterRole.STANDBY, Optional.empty(), 0, false, true);
  private Runnable changed = () -> {};
  private Supplier<? extends CompletionStage<?>> step = () -> CompletableFuture.completedFuture(0);

  void become(WriterRole role, long term, boolean serving) {
    Optional<Duration> left =
        switch (role) {
          case WRITER -> Optional.empty();
          case PRIMARY -> Optional.of(LEASE);
          case STANDBY -> Optional.of(Duration.ZERO);
        };
    lease = () -> left;
    view = new View(role, Optional.empty(), term, serving, true);
    changed.run();
  }

  CompletableFuture<?> release() {
    become(view.role(), view.term(), false);
    return step.get().toCompletableFuture();
  }

  @Override
  public View view() {
    return view;
  }

  @Override
  public void watch(Runnable listener) {
    changed = listener;
  }

  @Override
  public Optional<Duration> leaseLeft() {
    return lease.get();
  }

  @Override
  public void beforeRelease(Supplier<? extends CompletionStage<?>> added) {
    step = added;
  }

  @Override
  public Receipt begin() {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletableFuture<Long> newestPosition() {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletableFuture<Long> reached(long position) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<Void> stepDown(String why, Duration pause) {
    stepDowns.add(pause);
    return hasSuccessor
        ? release().thenRun(() -> become(WriterRole.STANDBY, view.term() + 1, false))
        : CompletableFuture.failedFuture(new IllegalStateException("no candidate"));
  }
}
