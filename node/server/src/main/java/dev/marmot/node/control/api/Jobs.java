package dev.marmot.node.control.api;

import dev.marmot.proto.v1.CancelWorkRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.WorkRequest;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/** Calls whose caller does not wait for the answer, but comes back for it. Thread-safe. */
final class Jobs {
  private static final int MOST = 100;

  private final ConcurrentSkipListMap<Long, JsonObject> jobs = new ConcurrentSkipListMap<>();
  private final AtomicLong ids = new AtomicLong();

  /**
   * Keeps one.
   *
   * @param what it does
   * @param answer what it becomes
   * @param problem how a failure is told
   */
  JsonObject begin(
      String what, CompletionStage<JsonObject> answer, Function<Throwable, JsonObject> problem) {
    long id = ids.incrementAndGet();
    JsonObject running =
        new JsonObject()
            .put("id", id)
            .put("what", what)
            .put("startedMillis", System.currentTimeMillis())
            .put("state", "RUNNING");
    jobs.put(id, running);
    while (jobs.size() > MOST) {
      var unused = jobs.pollFirstEntry();
    }
    var unused =
        answer.whenComplete(
            (result, failure) ->
                jobs.computeIfPresent(
                    id,
                    (key, job) ->
                        job.copy()
                            .put("endedMillis", System.currentTimeMillis())
                            .put("state", failure == null ? "DONE" : "FAILED")
                            .put(
                                failure == null ? "result" : "problem",
                                failure == null ? result : problem.apply(failure))));
    return running;
  }

  Optional<JsonObject> job(long id) {
    return Optional.ofNullable(jobs.get(id));
  }

  /** The last ones, oldest first. */
  JsonObject all() {
    JsonArray list = new JsonArray();
    jobs.values().forEach(list::add);
    return new JsonObject().put("jobs", list);
  }

  /** The job with how far it is, where it is long work that runs. */
  static CompletionStage<JsonObject> withProgress(JsonObject job, PaneCalls calls) {
    if (!runs(job)) {
      return CompletableFuture.completedFuture(job);
    }
    return calls
        .call(ControlGrpc.getWorkMethod(), WorkRequest.getDefaultInstance())
        .thenApply(
            reply ->
                reply.getWorkList().stream()
                    .filter(work -> work.getWhat().equals(job.getString("what")))
                    .findFirst()
                    .map(work -> job.copy().put("progress", ProtoJson.object(work)))
                    .orElse(job));
  }

  /** Has it end soon; one that has ended stays as it is. */
  static CompletionStage<JsonObject> cancel(JsonObject job, PaneCalls calls) {
    CancelWorkRequest request =
        CancelWorkRequest.newBuilder().setWhat(job.getString("what")).build();
    return runs(job)
        ? calls.call(ControlGrpc.getCancelWorkMethod(), request).thenApply(told -> job)
        : CompletableFuture.completedFuture(job);
  }

  private static boolean runs(JsonObject job) {
    return job.getString("state").equals("RUNNING");
  }
}
