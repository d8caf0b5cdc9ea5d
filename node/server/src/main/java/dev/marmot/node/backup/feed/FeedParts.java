package dev.marmot.node.backup.feed;

import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.feed.event.FeedSource;
import dev.marmot.node.feed.event.FeedStart;
import dev.marmot.node.replication.mirror.MirrorView;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.mirror.storage.SpoolSpan;
import java.nio.charset.Charset;
import java.util.Optional;

/**
 * What all parts of a node's feed share. Thread-safe.
 *
 * @param options of the application's file
 * @param charset of its texts
 */
record FeedParts(
    NodeConfig config, StoreOptions options, Charset charset, MirrorView view, SinkBook book)
    implements RetainedChanges {
  @Override
  public String waiting() {
    if (!config.feed().enabled()) {
      return "this node keeps none; start it with --feed";
    }
    String mirror = view.waiting();
    return mirror.isEmpty() && book.history().isEmpty()
        ? "the leader of the order log has not answered yet"
        : mirror;
  }

  /** Throws while this node serves no feed. */
  MirrorView.Ready ready() {
    return view.ready()
        .filter(ready -> !book.history().isEmpty())
        .orElseThrow(
            () ->
                new ControlException(
                    config.feed().enabled()
                        ? ControlException.Kind.UNAVAILABLE
                        : ControlException.Kind.INVALID,
                    "cannot serve the feed: " + waiting()));
  }

  FeedSource source() {
    return new FeedSource(config.cluster(), book.history(), charset);
  }

  @Override
  public Optional<SpoolSpan> span() {
    return view.ready().map(MirrorView.Ready::span);
  }

  @Override
  public RetainedChanges.Place after(long position) {
    return new FeedCursor(this, new FeedStart.After(position, ""));
  }
}
