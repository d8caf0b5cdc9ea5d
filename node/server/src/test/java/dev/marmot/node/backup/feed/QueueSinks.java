package dev.marmot.node.backup.feed;

import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.node.feed.sink.ChangeSink;
import dev.marmot.node.feed.sink.SinkContext;
import dev.marmot.node.feed.sink.SinkSpec;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;

/** A kind of sink that Marmot does not know: it puts events into a queue, unless it is away. */
public final class QueueSinks implements ChangeSink.Provider {
  static final Queue<String> EVENTS = new ConcurrentLinkedQueue<>();
  static final AtomicBoolean AWAY = new AtomicBoolean();

  @Override
  public Set<String> schemes() {
    return Set.of("queue");
  }

  @Override
  public Set<String> options() {
    return Set.of();
  }

  @Override
  public ChangeSink create(SinkSpec spec, SinkContext context) {
    return new ChangeSink() {
      @Override
      public void write(List<ChangeEvent> events) throws IOException {
        if (AWAY.get()) {
          throw new IOException("it is away");
        }
        events.forEach(event -> EVENTS.add(event.json().toStringUtf8()));
      }

      @Override
      public void close() {}
    };
  }
}
