package dev.marmot.node.reset;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.identity.NodeDirectory;
import dev.marmot.node.identity.ResetNote;
import dev.marmot.node.runtime.SingleJob;
import dev.marmot.proto.v1.ResetReply;
import dev.marmot.proto.v1.ResetRequest;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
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

  private final Path database;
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
      Path database,
      NodeDirectory directory,
      SqliteReplicaStore store,
      RaftNode raft,
      Preview preview,
      Consumer<Throwable> end) {
    this.database = database;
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
      if (!abandonsRestore(request)) {
        check(request.getToFile());
      }
      if (request.getDryRun()) {
        return preview.changes(request.getToFile());
      }
      directory.reset(Optional.of(new ResetNote(request.getToFile(), Optional.empty())));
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

  /** A reset to the file that cannot finish is left by a reset to the cluster. */
  private boolean abandonsRestore(ResetRequest request) throws IOException {
    return !request.getToFile()
        && !request.getDryRun()
        && directory.reset().flatMap(ResetNote::copy).isPresent();
  }

  private void check(boolean toFile) {
    if (store.doubt().isEmpty()) {
      throw invalid(
          "the file is the one that this node replicates; to take the cluster's rows anyway, start"
              + " it with --adopt");
    } else if (raft.servers().size() == 1) {
      throw invalid(
          "no other node has the rows of the cluster; stop this one, run `marmot cleanup` on the"
              + " file to keep, move its raft directory aside, and start it again");
    } else if (toFile && !Files.exists(database)) {
      throw invalid("there is no file " + database + "; put one there, or use --to-cluster");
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
