package dev.marmot.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.raft.Failures;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.LogId;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.raft.ratis.peer.PeerLink;
import dev.marmot.shaded.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import dev.marmot.shaded.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.LogEntryProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.RaftRpcRequestProto;
import dev.marmot.shaded.ratis.server.RaftServer;
import dev.marmot.shaded.ratis.server.raftlog.RaftLogBase;
import dev.marmot.shaded.ratis.util.ProtoUtils;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member acknowledges what it has synced, and nothing else. */
final class SyncedAppendsTest {
  private static final AppendEntriesReplyProto INCONSISTENT =
      AppendEntriesReplyProto.newBuilder().setResult(AppendResult.INCONSISTENCY).build();

  @TempDir Path directory;

  private final SyncedAppends appends = new SyncedAppends();
  private final AtomicLong synced = new AtomicLong(-1);

  private static AppendEntriesRequestProto entries(long... indices) {
    AppendEntriesRequestProto.Builder request = AppendEntriesRequestProto.newBuilder();
    for (long index : indices) {
      request.addEntries(LogEntryProto.newBuilder().setIndex(index));
    }
    return request.build();
  }

  private static AppendEntriesReplyProto success(long last) {
    return AppendEntriesReplyProto.newBuilder()
        .setResult(AppendResult.SUCCESS)
        .setMatchIndex(last)
        .build();
  }

  private CompletableFuture<AppendEntriesReplyProto> append(
      AppendEntriesRequestProto request, CompletableFuture<AppendEntriesReplyProto> written)
      throws IOException {
    return appends.append(request, () -> written, synced::get);
  }

  private CompletableFuture<AppendEntriesReplyProto> sendAgain(long... indices) throws IOException {
    // Ratis finds the entries in memory and answers at once.
    return append(
        entries(indices), CompletableFuture.completedFuture(success(indices[indices.length - 1])));
  }

  @Test
  void sentAgainWhileTheWriteWaits_isAnsweredWhenItIsDone() throws IOException {
    // An index from before: what is written replaces entries that were synced.
    synced.set(9);
    CompletableFuture<AppendEntriesReplyProto> written = new CompletableFuture<>();
    CompletableFuture<AppendEntriesReplyProto> first = append(entries(5, 6), written);
    CompletableFuture<AppendEntriesReplyProto> again = sendAgain(5, 6);
    assertThat(again).isNotDone();
    written.complete(success(6));
    assertThat(first).isCompletedWithValue(success(6));
    assertThat(again).isCompletedWithValue(success(6));
  }

  @Test
  void laterAppend_doesNotDelayAnEarlierOne() throws IOException {
    synced.set(5);
    CompletableFuture<AppendEntriesReplyProto> written = new CompletableFuture<>();
    CompletableFuture<AppendEntriesReplyProto> first = append(entries(5), written);
    CompletableFuture<AppendEntriesReplyProto> later =
        append(entries(6), new CompletableFuture<>());
    written.complete(success(5));
    assertThat(first).isCompletedWithValue(success(5));
    assertThat(later).isNotDone();
  }

  @Test
  void entriesThatThisNodeWroteAsALeader_areAnsweredWhenSynced() throws IOException {
    synced.set(4);
    CompletableFuture<AppendEntriesReplyProto> answer = sendAgain(5);
    assertThat(answer).isNotDone();
    synced.set(5);
    await().atMost(Duration.ofMinutes(1)).until(answer::isDone);
    assertThat(answer).isCompletedWithValue(success(5));
  }

  @Test
  void answersThatAreNoSuccess_areNotHeldUp() throws IOException {
    assertThat(append(entries(5), CompletableFuture.completedFuture(INCONSISTENT)))
        .isCompletedWithValue(INCONSISTENT);
    assertThat(append(entries(5), CompletableFuture.failedFuture(new IOException("no"))))
        .isCompletedExceptionally();
    synced.set(5);
    assertThat(sendAgain(5)).isCompletedWithValue(success(5));
  }

  @Test
  void endOfTheLog_failsWhatWaits_alsoWhatRatisNeverAnswers() throws IOException {
    CompletableFuture<AppendEntriesReplyProto> written =
        append(entries(5), new CompletableFuture<>());
    CompletableFuture<AppendEntriesReplyProto> again = sendAgain(5);
    appends.end("it is closed");
    synced.set(5);
    for (CompletableFuture<AppendEntriesReplyProto> answer : List.of(written, again)) {
      assertThatThrownBy(() -> answer.get(1, TimeUnit.SECONDS))
          .hasMessageContaining("cannot acknowledge entries of this log now: it is closed");
    }
    assertThatThrownBy(() -> sendAgain(5)).hasMessageContaining("it is closed");
  }

  /** What Ratis 3.3.0 would acknowledge: the entries are in its memory and nowhere else. */
  @Test
  @Tag("ci")
  void sentAgainAfterTheWriteFailed_isNotAcknowledged() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1)) {
      cluster.start(1);
      RaftNames groups = new RaftNames("test");
      ScheduledExecutorService timer = JobThread.open("test");
      try (PeerLink leader =
          new PeerLink(cluster.options(2).identity(), cluster.member(1), timer)) {
        AppendEntriesRequestProto heartbeat = request(groups);
        assertThat(send(leader, heartbeat)).isEqualTo("SUCCESS");

        Path group = directory.resolve("n1").resolve(groups.groupId(LogId.ORDER).getUuid() + "");
        Files.move(group.resolve("current"), group.resolve("away"));
        AppendEntriesRequestProto append =
            heartbeat.toBuilder().addEntries(CraftedLog.data(50, 0, new byte[] {'x'})).build();
        assertThat(send(leader, append)).contains("failed");
        assertThat(send(leader, append)).doesNotContain("SUCCESS").contains("failed");
        Files.move(group.resolve("away"), group.resolve("current"));
      } finally {
        timer.shutdownNow();
      }
      // Ratis fails the append first, and tells the state machine afterwards.
      await()
          .atMost(Duration.ofMinutes(1))
          .dontCatchUncaughtExceptions()
          .until(() -> !cluster.failures.isEmpty());
      assertThat(cluster.failures).singleElement().asString().contains("cannot write the raft log");
    }
  }

  /**
   * Found by scripts/torture: a follower came to have a former leader's entry where another one was
   * committed.
   */
  @Test
  void newTerm_waitsForAnAppendOfTheOldOne_thatHasPassedItsCheck() throws Exception {
    ScheduledExecutorService timer = JobThread.open("test");
    try (TestCluster cluster = new TestCluster(directory, 1);
        PeerLink former = new PeerLink(cluster.options(2).identity(), cluster.member(1), timer);
        PeerLink next = new PeerLink(cluster.options(2).identity(), cluster.member(1), timer)) {
      cluster.start(1);
      AppendEntriesRequestProto heartbeat = request(new RaftNames("test"));
      assertThat(List.of(send(former, heartbeat), send(next, heartbeat))).containsOnly("SUCCESS");
      RaftServer.Division follower =
          cluster.ratisNode(1).copies().division(LogId.ORDER).orElseThrow();
      AutoCloseable slowLog = ((RaftLogBase) follower.getRaftLog()).readLock();
      try (slowLog) {
        var unused =
            call(
                former,
                heartbeat.toBuilder().addEntries(CraftedLog.data(50, 0, new byte[] {'x'})).build());
        await()
            .atMost(Duration.ofMinutes(1))
            .until(
                () ->
                    Thread.getAllStackTraces().values().stream()
                        .flatMap(Stream::of)
                        .anyMatch(frame -> frame.getMethodName().equals("appendImpl")));
        var unusedToo = call(next, heartbeat.toBuilder().setLeaderTerm(51).build());
        await()
            .atMost(Duration.ofMinutes(1))
            .during(Duration.ofMillis(500))
            .until(() -> follower.getInfo().getCurrentTerm() == 50);
      }
      await().atMost(Duration.ofMinutes(1)).until(() -> follower.getInfo().getCurrentTerm() == 51);
    } finally {
      timer.shutdownNow();
    }
  }

  private static CompletableFuture<byte[]> call(
      PeerLink leader, AppendEntriesRequestProto request) {
    return leader
        .call(
            "raft-append",
            UnsafeByteOperations.unsafeWrap(request.toByteArray()),
            Duration.ofSeconds(10))
        .thenApply(reply -> reply.toByteArray());
  }

  private static AppendEntriesRequestProto request(RaftNames groups) {
    return AppendEntriesRequestProto.newBuilder()
        .setServerRequest(
            RaftRpcRequestProto.newBuilder()
                .setRequestorId(ByteString.copyFromUtf8("n2"))
                .setReplyId(ByteString.copyFromUtf8("n1"))
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(groups.groupId(LogId.ORDER)))
                .setCallId(1))
        .setLeaderTerm(50)
        .setLeaderCommit(-1)
        .build();
  }

  /** What the member answers to a leader. */
  private static String send(PeerLink leader, AppendEntriesRequestProto request)
      throws IOException {
    try {
      return AppendEntriesReplyProto.parseFrom(call(leader, request).join()).getResult().toString();
    } catch (CompletionException e) {
      return "failed: " + Failures.reason(e);
    }
  }
}
