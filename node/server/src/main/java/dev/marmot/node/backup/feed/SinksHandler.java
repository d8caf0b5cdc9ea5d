package dev.marmot.node.backup.feed;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.feed.event.FeedStart;
import dev.marmot.node.feed.sink.SinkSpec;
import dev.marmot.proto.v1.AddSinkRequest;
import dev.marmot.proto.v1.RemoveSinkRequest;
import dev.marmot.proto.v1.ReplaySinkRequest;
import dev.marmot.proto.v1.SinkState;
import dev.marmot.proto.v1.SinkStatus;
import dev.marmot.proto.v1.SinkTurn;
import dev.marmot.proto.v1.SinksReply;
import dev.marmot.sqlite.mirror.storage.SpoolSpan;
import java.util.Optional;
import java.util.function.Supplier;

/** Answers {@code marmot feed}. Thread-safe. */
record SinksHandler(FeedParts parts, Duties duties) {
  SinksReply show() {
    return show(parts, duties);
  }

  static SinksReply show(RetainedChanges parts, Duties duties) {
    SpoolSpan span = parts.span().orElse(new SpoolSpan(-1, -1, 0));
    SinksReply.Builder reply =
        SinksReply.newBuilder()
            .setWaiting(parts.waiting())
            .setHistory(parts.book().history())
            .setOldest(span.oldest())
            .setNewest(span.newest())
            .setBytes(span.bytes())
            .setCheckedMillis(duties.checkedMillis());
    if (parts.config().feed().enabled()) {
      duties.candidates().values().forEach(sink -> reply.addSinks(status(duties, sink, span)));
    }
    return reply.build();
  }

  private static SinkStatus status(Duties duties, Duties.Candidate sink, SpoolSpan span) {
    String name = sink.state().getName();
    long position = sink.state().hasPosition() ? Math.max(-1, sink.state().getPosition()) : -1;
    Optional<SinkTurn> turn = duties.turn(name);
    String unfed =
        "no node delivers to it: "
            + (sink.obstacle().isEmpty()
                ? "the leader of the order log does not answer"
                : sink.obstacle());
    return SinkStatus.newBuilder()
        .setName(name)
        .setTarget(sink.target())
        .setNode(turn.map(SinkTurn::getNode).orElse(0))
        .setPosition(position)
        .setLag(Math.max(0, span.newest() - position))
        .setError(turn.map(SinkTurn::getError).orElse(duties.isOrphaned(name) ? unfed : ""))
        .build();
  }

  SinksReply add(AddSinkRequest request) {
    return decide(
        "add the sink",
        () -> {
          SinkSpec spec = SinkSpec.parse(request.getSink());
          var unused = parts.config().feed().hashKey(spec);
          if (duties.candidates().containsKey(spec.name())) {
            throw new IllegalArgumentException(
                "there is one called " + spec.name() + "; remove it first");
          }
          return from(
              SinkState.newBuilder().setName(spec.name()).setDefinition(request.getSink()),
              spec.from());
        });
  }

  SinksReply remove(RemoveSinkRequest request) {
    return decide(
        "remove the sink " + request.getName(),
        () -> {
          SinkState sink = known(request.getName());
          if (parts.config().feed().sinks().stream()
              .anyMatch(spec -> spec.name().equals(sink.getName()))) {
            throw new IllegalArgumentException(
                "it is defined in this node's options; remove it there");
          }
          return SinkState.newBuilder().setName(sink.getName()).setRemoved(true);
        });
  }

  SinksReply replay(ReplaySinkRequest request) {
    return decide(
        "replay the sink " + request.getName(),
        () -> from(known(request.getName()).toBuilder(), FeedStart.parse(request.getFrom())));
  }

  private SinkState known(String name) {
    if (name.equals(Archivist.NAME) || !duties.candidates().containsKey(name)) {
      throw new IllegalArgumentException("there is none; see marmot feed list");
    }
    return parts.book().get(name);
  }

  private SinkState.Builder from(SinkState.Builder sink, FeedStart start) {
    if (start == FeedStart.Named.SNAPSHOT) {
      return sink.clearPosition().setFrom("snapshot");
    }
    long position = FeedCursor.position(parts, start);
    SpoolSpan span = parts.ready().span();
    if (position < span.oldest() || position > span.newest()) {
      throw new IllegalArgumentException(
          "this node can resume after positions %d to %d; take one of these, or snapshot"
              .formatted(span.oldest(), span.newest()));
    }
    return sink.setPosition(position);
  }

  private SinksReply decide(String what, Supplier<SinkState.Builder> state) {
    var unused = parts.ready();
    try {
      parts.book().decide(state.get());
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, "cannot %s: %s".formatted(what, e.getMessage()), e);
    }
    parts.book().save();
    duties.wake();
    return show();
  }
}
