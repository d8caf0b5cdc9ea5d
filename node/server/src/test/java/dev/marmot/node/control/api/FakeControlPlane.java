package dev.marmot.node.control.api;

import com.google.common.collect.Lists;
import dev.marmot.node.common.calls.CallHandlers;
import dev.marmot.node.common.calls.Limits;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.proto.v1.BarrierReply;
import dev.marmot.proto.v1.BarrierRequest;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.ColumnValue;
import dev.marmot.proto.v1.ConflictEntry;
import dev.marmot.proto.v1.ConflictsReply;
import dev.marmot.proto.v1.ConflictsRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.HeldEntry;
import dev.marmot.proto.v1.HeldReply;
import dev.marmot.proto.v1.HeldRequest;
import dev.marmot.proto.v1.HistoryReply;
import dev.marmot.proto.v1.RaftLogStatus;
import dev.marmot.proto.v1.RestorePreview;
import dev.marmot.proto.v1.RetryReply;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.proto.v1.VerifyReply;
import dev.marmot.proto.v1.VerifyRequest;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** A node that says what the test tells it. Thread-safe. */
public final class FakeControlPlane implements ControlPlane {
  public volatile boolean alive = true;
  public volatile Readiness readiness = Readiness.ok();
  public volatile CompletionStage<BarrierReply> barrier =
      CompletableFuture.completedFuture(
          BarrierReply.newBuilder().setPosition(12).setTookMillis(3).build());
  public volatile Duration askedTimeout = Duration.ZERO;
  public volatile StatusReply status =
      StatusReply.newBuilder()
          .setNode(1)
          .setCluster("marmot")
          .setState("REPLICATING")
          .setReady(true)
          .setPositionIndex(9_007_199_254_740_991L)
          .addLogs(RaftLogStatus.newBuilder().setName("order log").setLeader(2).setApplied(12))
          .build();

  public final FakeClusterPlane cluster = new FakeClusterPlane();

  public final List<ConflictEntry> conflicts = new CopyOnWriteArrayList<>();
  public final List<HeldEntry> held = new CopyOnWriteArrayList<>();

  public volatile RetryReply retried = RetryReply.getDefaultInstance();
  public volatile int askedLimit;
  public volatile HistoryReply history = HistoryReply.getDefaultInstance();
  public volatile ControlException.Kind noFeed = ControlException.Kind.INVALID;

  /** Serves a subscription. */
  public volatile Consumer<Consumer<List<ChangeEvent>>> feed =
      batches -> {
        throw new ControlException(noFeed, "this node keeps no feed");
      };

  /** Called at each look at the conflicts. */
  public volatile Runnable onConflicts = () -> {};

  private final LongWork work = new LongWork();
  public final CallHandlers handlers =
      cluster
          .addTo(new CallHandlers())
          .atOnce(ControlGrpc.getStatusMethod(), request -> status)
          .on(ControlGrpc.getBarrierMethod(), this::barrier)
          .atOnce(ControlGrpc.getHistoryMethod(), request -> history)
          .atOnce(ControlGrpc.getConflictsMethod(), this::conflicts)
          .atOnce(ControlGrpc.getHeldMethod(), this::held)
          .atOnce(ControlGrpc.getRetryMethod(), request -> retried)
          .atOnce(ControlGrpc.getWorkMethod(), work::list)
          .atOnce(ControlGrpc.getCancelWorkMethod(), work::cancel)
          .atOnce(ControlGrpc.getVerifyMethod(), this::verifyForEver);

  private VerifyReply verifyForEver(VerifyRequest request) {
    try (LongWork.Task task = work.begin(ControlGrpc.getVerifyMethod())) {
      task.step("reading the rows", () -> 3, () -> 4);
      return task.await(new CompletableFuture<>());
    }
  }

  /** Adds an entry to the conflict log. */
  public void conflict(long id, String text) {
    conflicts.add(
        ConflictEntry.newBuilder()
            .setId(id)
            .setTable("t")
            .addKey(value("id", "INTEGER", Long.toString(id)))
            .addLosing(value("v", "TEXT", text))
            .setLosingOrigin(1)
            .setWinningOrigin(2)
            .setPosition(40)
            .setReason("OVERWRITTEN")
            .build());
  }

  public static ColumnValue value(String column, String storageClass, String text) {
    return ColumnValue.newBuilder()
        .setColumn(column)
        .setStorageClass(storageClass)
        .setValue(text)
        .build();
  }

  private ConflictsReply conflicts(ConflictsRequest request) {
    onConflicts.run();
    askedLimit = Limits.page(request.getAfter(), request.getLimit());
    return ConflictsReply.newBuilder()
        .addAllConflicts(
            (request.getBefore() > 0 ? Lists.reverse(conflicts) : conflicts)
                .stream()
                    .filter(entry -> entry.getId() > request.getAfter())
                    .filter(
                        entry -> request.getBefore() == 0 || entry.getId() < request.getBefore())
                    .map(
                        entry ->
                            request.getPreview()
                                ? entry.toBuilder()
                                    .setPreview(RestorePreview.getDefaultInstance())
                                    .build()
                                : entry)
                    .limit(askedLimit)
                    .toList())
        .setTotal(conflicts.size())
        .setNewestId(conflicts.isEmpty() ? 0 : conflicts.get(conflicts.size() - 1).getId())
        .build();
  }

  private HeldReply held(HeldRequest request) {
    int limit = Limits.page(request.getAfter(), request.getLimit());
    return HeldReply.newBuilder()
        .addAllRows(
            held.stream().filter(row -> row.getId() > request.getAfter()).limit(limit).toList())
        .setTotal(held.size())
        .build();
  }

  private CompletionStage<BarrierReply> barrier(BarrierRequest request) {
    askedTimeout = Limits.timeout(request);
    return barrier;
  }

  @Override
  public <Q, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request) {
    return handlers.call(method, request);
  }

  @Override
  public String metrics() {
    return "# HELP marmot_ready Whether the node replicates\nmarmot_ready 1.0\n";
  }

  @Override
  public boolean alive() {
    return alive;
  }

  @Override
  public Readiness readiness() {
    return readiness;
  }

  @Override
  public void changes(ChangesRequest request, Consumer<List<ChangeEvent>> batches) {
    feed.accept(batches);
  }
}
