package dev.marmot.node.backup.feed;

import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.node.feed.event.EventFilter;
import dev.marmot.node.feed.event.EventWriter;
import dev.marmot.node.feed.event.FeedStart;
import dev.marmot.node.feed.sink.ChangeSink;
import dev.marmot.node.feed.sink.DeliveryException;
import dev.marmot.node.feed.sink.SinkContext;
import dev.marmot.node.feed.sink.SinkSpec;
import dev.marmot.proto.v1.SinkState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CancellationException;

/**
 * Feeds one sink from where it was, and notes what it has confirmed. Confined to the thread of its
 * duty.
 */
final class Delivery {
  private final FeedParts parts;
  private final SinkSpec spec;
  private final Duty duty;
  private final SinkContext context;
  private final BatchLimit limit = new BatchLimit(System::nanoTime);
  private ChangeSink sink;

  Delivery(FeedParts parts, SinkSpec spec, Duty duty) {
    this.parts = parts;
    this.spec = spec;
    this.duty = duty;
    String series =
        "%s/%s/%d/".formatted(parts.book().history(), spec.name(), duty.sink().getVersion());
    this.context =
        new SinkContext(
            parts.config().cluster(), series, parts.config().feed().secret(spec, "SECRET"));
    this.sink = spec.create(context);
  }

  void run() throws IOException, InterruptedException {
    FeedStart start = start(spec, parts.book().get(spec.name()));
    EventFilter filter = spec.filter();
    try (FeedCursor cursor = new FeedCursor(parts, start)) {
      EventWriter events =
          new EventWriter(
              parts.source(),
              filter,
              parts.config().feed().hashKey(spec),
              batch -> deliver(batch, cursor));
      if (start != FeedStart.Named.SNAPSHOT) {
        confirmed(cursor);
      } // else "now" would move on while the sink is away
      while (!duty.isEnding()) {
        cursor.tell(filter, events);
        confirmed(cursor);
        cursor.await();
      }
    } finally {
      sink.close();
    }
  }

  /** Where a sink goes on. */
  static FeedStart start(SinkSpec spec, SinkState state) {
    if (state.hasPosition()) {
      return new FeedStart.After(state.getPosition(), "");
    }
    return state.getFrom().isEmpty() ? spec.from() : FeedStart.parse(state.getFrom());
  }

  private void confirmed(FeedCursor cursor) {
    parts.book().merge(duty.sink().toBuilder().setPosition(cursor.position()).build());
  }

  private void deliver(List<ChangeEvent> events, FeedCursor cursor) {
    try {
      List<ChangeEvent> left = events;
      do {
        duty.check();
        cursor.check();
        if (!duty.awaitRetryTime()) {
          continue;
        }
        left = left.subList(offer(limit.first(left, sink.mostEvents())), left.size());
      } while (!left.isEmpty());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CancellationException("the turn is over");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns how many the sink has taken. A long snapshot does not begin anew for one failure. */
  private int offer(List<ChangeEvent> events) throws IOException, InterruptedException {
    try {
      sink.write(events);
      duty.succeeded();
      limit.accepted();
      return events.size();
    } catch (IOException | RuntimeException e) {
      sink.close();
      sink = spec.create(context);
      int delivered = 0;
      if (e instanceof DeliveryException refusal) {
        delivered = refusal.delivered();
        limit.refused(events, refusal.blame());
        duty.retryAfter(refusal.retryAfter());
        if (refusal.blame() == DeliveryException.Blame.SIZE && events.size() > 1) {
          return 0; // no failure: its first half follows at once
        }
      }
      if (delivered > 0) {
        duty.progressed();
      }
      duty.failed(e);
      return delivered;
    }
  }
}
