package dev.marmot.node.common.runtime;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.CancelWorkReply;
import dev.marmot.proto.v1.CancelWorkRequest;
import dev.marmot.proto.v1.RunningWork;
import dev.marmot.proto.v1.WorkReply;
import dev.marmot.proto.v1.WorkRequest;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** What a node does for minutes: operators see how far it is, and may end it. Thread-safe. */
public final class LongWork {
  private final Set<Task> running = ConcurrentHashMap.newKeySet();

  /** Notes that a call is at work, until the task is closed. */
  public Task begin(MethodDescriptor<?, ?> call) {
    Task task = new Task(String.valueOf(call.getBareMethodName()));
    running.add(task);
    return task;
  }

  public WorkReply list(WorkRequest request) {
    return WorkReply.newBuilder()
        .addAllWork(
            running.stream().map(task -> task.progress.get().setWhat(task.what).build()).toList())
        .build();
  }

  public CancelWorkReply cancel(CancelWorkRequest request) {
    List<Task> meant =
        running.stream().filter(task -> task.what.equalsIgnoreCase(request.getWhat())).toList();
    if (meant.isEmpty()) {
      throw new ControlException(
          Kind.INVALID,
          "cannot cancel %s: it is not running, or is not cancellable; see `marmot work`"
              .formatted(request.getWhat()));
    }
    meant.forEach(task -> task.cancelled.complete(null));
    return CancelWorkReply.getDefaultInstance();
  }

  /** One piece of it. Its methods throw a {@link ControlException} once it is cancelled. */
  public final class Task implements AutoCloseable {
    private final String what;
    private final CompletableFuture<Void> cancelled = new CompletableFuture<>();
    private volatile Supplier<RunningWork.Builder> progress = RunningWork::newBuilder;

    private Task(String what) {
      this.what = what;
    }

    /** Goes on to a step of which nobody knows how long it is. */
    public void step(String words) {
      step(words, () -> 0, () -> 0);
    }

    /** Goes on to a step that counts; the counts are read on other threads. */
    public void step(String words, LongSupplier done, LongSupplier total) {
      check();
      progress =
          () ->
              RunningWork.newBuilder()
                  .setStep(words)
                  .setDone(done.getAsLong())
                  .setTotal(total.getAsLong());
    }

    /** As {@link CompletableFuture#join}. */
    public <T> T await(CompletableFuture<T> answer) {
      CompletableFuture.anyOf(answer, cancelled).join();
      check();
      return answer.join();
    }

    private void check() {
      if (cancelled.isDone()) {
        throw new ControlException(
            Kind.FAILED, "cannot finish: %s was cancelled; ask for it again".formatted(what));
      }
    }

    @Override
    public void close() {
      running.remove(this);
    }
  }
}
