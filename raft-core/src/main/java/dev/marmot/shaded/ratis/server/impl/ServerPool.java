package dev.marmot.shaded.ratis.server.impl;

import dev.marmot.raft.JobThread;
import dev.marmot.shaded.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import dev.marmot.shaded.ratis.server.RaftServer;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * The pool on which Ratis (3.3.0) finishes each message of a leader. For heartbeats that costs a
 * thread for each log that rests, and a change of threads before a commit is known. In a package of
 * Ratis, since no setting does without it. Thread-safe.
 */
public final class ServerPool {
  private static final ThreadLocal<Boolean> IN_HEARTBEAT = ThreadLocal.withInitial(() -> false);

  private ServerPool() {}

  /**
   * Answers a message without entries on this thread. All else that Ratis gives to the pool still
   * has another one, since it may wait for the disk or for another member.
   */
  public static CompletableFuture<AppendEntriesReplyProto> heartbeat(
      RaftServer.Division division, AppendEntriesRequestProto request) throws IOException {
    RaftServerImpl server = (RaftServerImpl) division;
    ThreadPoolExecutor pool = (ThreadPoolExecutor) server.getServerExecutor();
    if (!pool.isShutdown()) {
      takeOver(pool, JobThread.open(server.getMemberId() + "-server"));
    }
    IN_HEARTBEAT.set(true);
    try {
      return server.appendEntriesAsync(request);
    } finally {
      IN_HEARTBEAT.set(false);
    }
  }

  /** A pool that is shut down leaves all further tasks to its handler. */
  private static void takeOver(ThreadPoolExecutor pool, Executor other) {
    pool.setRejectedExecutionHandler(
        (task, closed) -> {
          if (IN_HEARTBEAT.get()) {
            task.run();
          } else {
            other.execute(task);
          }
        });
    pool.shutdown();
  }
}
