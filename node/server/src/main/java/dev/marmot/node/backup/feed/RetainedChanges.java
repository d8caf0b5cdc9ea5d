package dev.marmot.node.backup.feed;

import dev.marmot.node.config.NodeConfig;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.sqlite.mirror.storage.SpoolSpan;
import java.util.List;
import java.util.Optional;

/**
 * The recent changes that a node can deliver: those of its mirror, or the cuts in its Raft logs.
 * Thread-safe.
 */
interface RetainedChanges {
  NodeConfig config();

  SinkBook book();

  /** Why this node delivers none now; empty when it does. */
  String waiting();

  /** The positions that it has. */
  Optional<SpoolSpan> span();

  Place after(long position);

  default int self() {
    return config().self().value();
  }

  /** One reader's place. Confined to one thread. */
  interface Place extends AutoCloseable {
    /** Empty only between two positions. */
    List<FeedPiece> next();

    long position();

    boolean isBetweenPositions();

    /** The present policy and settings of a database, for a restore. */
    default Optional<String> settings() {
      return Optional.empty();
    }

    @Override
    void close();
  }
}
