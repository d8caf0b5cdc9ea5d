package dev.marmot.node.feed.sink;

import dev.marmot.node.feed.event.ChangeEvent;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/**
 * Takes the events of the feed (docs/guides/change-feed.md#sinks-of-your-own). Confined to one
 * thread, which is interrupted when another node is to go on. After a failure it is closed, and a
 * new one is given the same events.
 */
public interface ChangeSink extends Closeable {
  /**
   * Returns when the events are safely there, in their order: they are not offered again then,
   * unless a node fails.
   *
   * @param events may begin and end inside a transaction; none, about once a second, while nothing
   *     happens
   */
  void write(List<ChangeEvent> events) throws IOException, InterruptedException;

  /** How many events it takes at once at most. They are about half a MiB at most anyway. */
  default int mostEvents() {
    return Integer.MAX_VALUE;
  }

  /** A kind of sink; found by {@link java.util.ServiceLoader}. Thread-safe. */
  interface Provider {
    /** With which its URLs begin, as in {@code kafka}. */
    Set<String> schemes();

    /** Names of the options that it knows, besides those of all sinks. */
    Set<String> options();

    /**
     * Makes one. It must not connect before it is written to, since definitions are checked in this
     * way, too.
     *
     * @throws IllegalArgumentException when the definition cannot be used, with the reason
     */
    ChangeSink create(SinkSpec spec, SinkContext context);
  }
}
