package dev.marmot.node.backup.feed;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.feed.event.EventFilter;
import dev.marmot.node.feed.event.EventWriter;
import dev.marmot.node.feed.event.FeedStart;
import dev.marmot.node.replication.mirror.MirrorView;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.sqlite.mirror.storage.FeedGapException;
import dev.marmot.sqlite.mirror.storage.MirrorReader;
import dev.marmot.sqlite.mirror.storage.SpoolSpan;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** One consumer's place in the feed. Confined to one thread. */
final class FeedCursor implements RetainedChanges.Place {
  private static final Duration LONGEST_SILENCE = Duration.ofSeconds(1);
  private static final long LEAST_ROOM = 256 << 20;

  private final FeedParts parts;
  private final Path file;
  private final MirrorReader reader;
  private boolean snapshotDue;

  FeedCursor(FeedParts parts, FeedStart start) {
    MirrorView.Ready mirror = parts.ready();
    this.parts = parts;
    this.file = mirror.file();
    this.snapshotDue = start == FeedStart.Named.SNAPSHOT;
    this.reader = new MirrorReader(file, parts.options(), position(parts, start));
  }

  /** After which position a consumer begins now; with a snapshot, at the earliest. */
  static long position(FeedParts parts, FeedStart start) {
    if (start instanceof FeedStart.After after) {
      if (!after.history().isEmpty() && !after.history().equals(parts.book().history())) {
        throw new FeedGapException(
            after.position(),
            "it belongs to history %s, and this cluster is in %s"
                .formatted(after.history(), parts.book().history()));
      }
      return after.position();
    }
    SpoolSpan span = parts.ready().span();
    return start == FeedStart.Named.OLDEST ? span.oldest() : span.newest();
  }

  /** Tells what is next, also when that is nothing. */
  void tell(EventFilter filter, EventWriter events) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    while (snapshotDue) {
      long before = parts.ready().span().newest();
      snapshotDue = !reader.snapshot(filter.tables()::match, events::add);
      if (snapshotDue) {
        parts.view().await(before, LONGEST_SILENCE);
        check();
      }
    }
    next().forEach(events::add);
    events.flush();
  }

  /** Returns when there may be more, or after a second. */
  void await() throws InterruptedException {
    parts.view().await(position(), LONGEST_SILENCE);
  }

  @Override
  public List<FeedPiece> next() {
    check();
    return reader.next();
  }

  /**
   * Throws when this cannot go on. A snapshot is a read transaction, so the mirror's write-ahead
   * log grows while it lasts.
   */
  void check() {
    if (!parts.ready().file().equals(file)) {
      throw new ControlException(
          Kind.UNAVAILABLE, "cannot continue the feed: this node rebuilt its mirror; ask again");
    }
    if (snapshotDue
        && Path.of(file + "-wal").toFile().length()
            > Math.max(LEAST_ROOM, parts.config().feed().mostBytes())) {
      throw new ControlException(
          Kind.TIMEOUT,
          "cannot finish the feed snapshot: too much was written meanwhile; read faster, or raise feed-max-size");
    }
  }

  /** Whether a new cursor at {@link #position} would continue exactly where this one is. */
  boolean canResume() {
    return !snapshotDue && isBetweenPositions();
  }

  @Override
  public boolean isBetweenPositions() {
    return reader.isBetweenPositions();
  }

  @Override
  public Optional<String> settings() {
    return Optional.of(reader.settings().text());
  }

  /** Up to where everything was told. */
  @Override
  public long position() {
    return reader.position();
  }

  @Override
  public void close() {
    reader.close();
  }
}
