package dev.marmot.node.backup.feed;

import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.backup.store.StoreHead;
import dev.marmot.proto.v1.SinkState;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Notices that this node's store is a folder to which the other nodes do not write. Thread-safe.
 */
final class SharedFolder {
  private static final Duration EVERY = Duration.ofSeconds(5);

  /** Longer than a network file system caches a name. */
  private static final Duration STALE = Duration.ofMinutes(5);

  private final DueTask task;
  private final Archive archive;
  private final SinkBook book;

  private volatile Optional<String> fault = Optional.empty();

  SharedFolder(String thread, Archive archive, SinkBook book) {
    this.task = new DueTask(thread, EVERY);
    this.archive = archive;
    this.book = book;
  }

  /** As of the last look. It never waits for one, since a mount can hang. */
  Stream<String> warnings() {
    if (archive.store().isFolder()) {
      task.startIfDue(this::look);
    }
    return fault.stream();
  }

  private void look() {
    SinkState stored = book.get(Archivist.NAME);
    long shipped = stored.getPosition();
    if (!stored.hasPosition() || shipped == SinkBook.LOST) {
      return;
    }
    try {
      Optional<StoreHead> head = archive.head(book.history());
      fault =
          head.filter(
                      it ->
                          it.position() >= shipped || it.time().isAfter(Instant.now().minus(STALE)))
                  .isPresent()
              ? Optional.empty()
              : Optional.of(
                  "the snapshot store %s on this server lacks backups that the cluster has stored; give all nodes one shared folder, or a remote store"
                      .formatted(archive.store()));
    } catch (IOException e) {
      fault = Optional.of(String.valueOf(e.getMessage()));
    }
  }
}
