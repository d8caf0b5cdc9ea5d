package dev.marmot.node.feed;

import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.feed.event.FeedSource;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import java.nio.charset.Charset;
import java.nio.file.Path;

/**
 * What all parts of a node's feed share. Thread-safe.
 *
 * @param directory of the feed's files
 * @param options of the application's file
 * @param charset of its texts
 */
record FeedParts(
    NodeConfig config,
    Path directory,
    StoreOptions options,
    Charset charset,
    MirrorView view,
    SinkBook book) {
  /** Why this node serves no feed now; empty when it does. */
  String waiting() {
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

  int self() {
    return config.self().value();
  }
}
