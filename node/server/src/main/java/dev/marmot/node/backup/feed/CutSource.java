package dev.marmot.node.backup.feed;

import dev.marmot.directory.CutCursor;
import dev.marmot.directory.DirectoryReplica;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.sqlite.mirror.storage.SpoolSpan;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/** The changes of a replicated directory, as far as the Raft logs hold them. Thread-safe. */
record CutSource(NodeConfig config, SinkBook book, DirectoryReplica replica)
    implements RetainedChanges {
  private static final Duration ARRIVAL = Duration.ofSeconds(30);
  private static final Duration PAUSE = Duration.ofMillis(20);

  @Override
  public String waiting() {
    if (config.feed().store().isEmpty()) {
      return "this node has no --snapshot-store, and a change feed needs --db-path";
    } else if (span().isEmpty()) {
      return "this node does not have the cluster's files yet";
    }
    return book.history().isEmpty() ? "the leader of the order log has not answered yet" : "";
  }

  @Override
  public Optional<SpoolSpan> span() {
    return Optional.of(replica.view())
        .filter(view -> view.caughtUp() && view.state().getCuts() > 0 && view.fault().isEmpty())
        .map(view -> new SpoolSpan(replica.oldestPosition(), view.state().getPosition(), 0));
  }

  @Override
  public RetainedChanges.Place after(long position) {
    return new CutPlace(replica, replica.cutsAfter(position));
  }

  private record CutPlace(DirectoryReplica replica, CutCursor cuts)
      implements RetainedChanges.Place {
    /** A piece can reach this node after the record of its cut. */
    @Override
    public List<FeedPiece> next() {
      long deadline = System.nanoTime() + ARRIVAL.toNanos();
      try {
        if (replica.view().state().getLastStaged() > Math.max(0, cuts.position())) {
          throw new IOException("the Raft logs lack a large file; a new snapshot will have it");
        }
        Optional<FeedPiece> piece = cuts.next();
        while (piece.isEmpty()) {
          if (Thread.currentThread().isInterrupted() || System.nanoTime() - deadline > 0) {
            throw new IOException("a Raft log of this node lags; see `marmot status`");
          }
          LockSupport.parkNanos(PAUSE.toNanos());
          piece = cuts.next();
        }
        return List.of(piece.get());
      } catch (IOException e) {
        throw new UncheckedIOException(e.getMessage(), e);
      }
    }

    @Override
    public long position() {
      return cuts.position();
    }

    @Override
    public boolean isBetweenPositions() {
      return cuts.isBetweenPositions();
    }

    @Override
    public void close() {
      cuts.close();
    }
  }
}
