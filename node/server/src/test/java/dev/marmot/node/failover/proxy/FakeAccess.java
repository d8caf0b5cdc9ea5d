package dev.marmot.node.failover.proxy;

import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.node.failover.primary.WriteAccess.View;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.raft.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** A node's role and confirmations, as a test sets them. */
final class FakeAccess implements WriteAccess {
  static final long POSITION = 7;

  private final List<Runnable> watchers = new CopyOnWriteArrayList<>();
  final List<Supplier<? extends CompletionStage<?>>> steps = new CopyOnWriteArrayList<>();
  final BlockingQueue<CompletableFuture<Long>> confirmations = new LinkedBlockingQueue<>();
  final BlockingQueue<CompletableFuture<Long>> positionWaits = new LinkedBlockingQueue<>();
  volatile boolean reachesMajority = true;
  volatile CompletableFuture<Long> newest = CompletableFuture.completedFuture(POSITION);
  volatile boolean confirmsAtOnce = true;
  volatile LongSupplier progress = () -> 0;
  private volatile View view = new View(WriterRole.WRITER, Optional.empty(), 0, true, true);

  void become(WriterRole role, int primary, boolean serving) {
    view =
        new View(
            role,
            primary == 0 ? Optional.empty() : Optional.of(new NodeId(primary)),
            view.term() + 1,
            serving,
            true);
    watchers.forEach(Runnable::run);
  }

  @Override
  public boolean reachesMajority() {
    return reachesMajority;
  }

  @Override
  public View view() {
    return view;
  }

  @Override
  public void watch(Runnable changed) {
    watchers.add(changed);
  }

  @Override
  public Optional<Duration> leaseLeft() {
    return Optional.empty();
  }

  @Override
  public void beforeRelease(Supplier<? extends CompletionStage<?>> step) {
    steps.add(step);
  }

  @Override
  public long progress() {
    return progress.getAsLong();
  }

  @Override
  public Receipt begin() {
    return () ->
        confirmsAtOnce ? CompletableFuture.completedFuture(POSITION) : pending(confirmations);
  }

  @Override
  public CompletableFuture<Long> newestPosition() {
    return newest.copy();
  }

  @Override
  public CompletableFuture<Long> reached(long position) {
    return position <= POSITION
        ? CompletableFuture.completedFuture(POSITION)
        : pending(positionWaits);
  }

  @Override
  public CompletionStage<Void> stepDown(String why, Duration pause) {
    throw new UnsupportedOperationException();
  }

  private static CompletableFuture<Long> pending(BlockingQueue<CompletableFuture<Long>> queue) {
    CompletableFuture<Long> result = new CompletableFuture<>();
    queue.add(result);
    return result;
  }
}
