package dev.marmot.node.cluster.reset;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.cluster.identity.ResetNote;
import dev.marmot.node.common.runtime.SingleJob;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.ResetReply;
import dev.marmot.proto.v1.ResetRequest;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Answers {@code marmot reset}. Thread-safe.
 *
 * <p>The node ends and has to be started again: only the end of the process lets go of the former
 * file without writing to what is in its place.
 */
public final class Reset implements AutoCloseable {
  private static final long ANSWERED_WITHIN_MILLIS = 500;

  private final NodeDirectory directory;
  private final SqliteReplicaStore store;
  private final RaftNode raft;
  private final Preview preview;
  private final Consumer<Throwable> end;
  private final SingleJob job;

  /**
   * @param end ends this node
   */
  public Reset(
      String self,
      NodeDirectory directory,
      SqliteReplicaStore store,
      RaftNode raft,
      Preview preview,
      Consumer<Throwable> end) {
    this.directory = directory;
    this.store = store;
    this.raft = raft;
    this.preview = preview;
    this.end = end;
    this.job = new SingleJob(self + "-reset", "reset", "another request is in progress");
  }

  /** Notes what is wanted and ends the node, or only says what would change. */
  public CompletionStage<ResetReply> reset(ResetRequest request) {
    return job.run(() -> run(request));
  }

  private ResetReply run(ResetRequest request) {
    try {
      check(request);
      if (request.getDryRun()) {
        return preview.changes();
      }
      directory.reset(Optional.of(ResetNote.TO_CLUSTER));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Executor later =
        CompletableFuture.delayedExecutor(ANSWERED_WITHIN_MILLIS, TimeUnit.MILLISECONDS);
    later.execute(
        () ->
            end.accept(
                new IllegalStateException(
                    "this node exits for `marmot reset`: start it again as before")));
    return ResetReply.getDefaultInstance();
  }

  private void check(ResetRequest request) {
    if (!request.getUnknownFields().asMap().isEmpty()) {
      // It may ask for the opposite of what this node would do.
      throw invalid(
          "the request has an option that this node does not know; use the node's own version of marmot");
    } else if (store.doubt().isEmpty()) {
      throw invalid(
          "the file is the one that this node replicates; to take the cluster's rows anyway, start"
              + " it with --adopt");
    } else if (raft.servers().size() == 1) {
      throw invalid(
          "no other node has the rows of the cluster; stop this one, run `marmot cleanup` on the"
              + " file to keep, move its raft directory aside, and start it again");
    }
  }

  private static ControlException invalid(String why) {
    return new ControlException(Kind.INVALID, "cannot reset: " + why);
  }

  @Override
  public void close() {
    job.close();
  }
}
