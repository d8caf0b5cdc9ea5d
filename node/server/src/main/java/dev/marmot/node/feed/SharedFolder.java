package dev.marmot.node.feed;

import dev.marmot.node.archive.Archive;
import dev.marmot.node.archive.StoreHead;
import dev.marmot.proto.v1.SinkState;
import dev.marmot.raft.JobThread;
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

  private final String thread;
  private final Archive archive;
  private final SinkBook book;
  private Optional<Thread> looking = Optional.empty();
  private long dueNanos = System.nanoTime();
  private volatile Optional<String> fault = Optional.empty();

  SharedFolder(String thread, Archive archive, SinkBook book) {
    this.thread = thread;
    this.archive = archive;
    this.book = book;
  }

  /** As of the last look. It never waits for one, since a mount can hang. */
  synchronized Stream<String> warnings() {
    if (archive.store().isFolder()
        && looking.filter(Thread::isAlive).isEmpty()
        && System.nanoTime() - dueNanos >= 0) {
      dueNanos = System.nanoTime() + EVERY.toNanos();
      looking = Optional.of(JobThread.daemon(thread, this::look));
      looking.get().start();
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
