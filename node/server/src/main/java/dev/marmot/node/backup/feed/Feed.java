package dev.marmot.node.backup.feed;

import dev.marmot.node.backup.save.SnapshotSaver;
import dev.marmot.node.cluster.mirror.NodeMirror;
import dev.marmot.node.common.calls.CallHandlers;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.node.feed.event.EventFilter;
import dev.marmot.node.feed.event.EventWriter;
import dev.marmot.node.feed.event.FeedSource;
import dev.marmot.node.feed.event.FeedStart;
import dev.marmot.node.feed.event.ResumeListener;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.SinksReply;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.mirror.storage.FeedGapException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The change feed and the snapshot store of a node (docs/guides/change-feed.md). Thread-safe. */
public final class Feed implements AutoCloseable {
  private final FeedParts parts;
  private final SnapshotSaver saver;
  private final NodeMirror mirror;
  private final Optional<Archivist> archivist;
  private final Duties duties;
  private final SinksHandler sinks;

  /** Call it before the raft logs are started. */
  public Feed(
      NodeConfig config,
      SqliteReplicaStore store,
      NodeMirror mirror,
      RaftNode raft,
      TurnDealer dealer,
      SnapshotSaver saver) {
    this.parts =
        new FeedParts(config, store.options(), store.charset(), mirror.view(), dealer.book());
    this.saver = saver;
    this.mirror = mirror;
    this.archivist =
        config.feed().store().map(where -> new Archivist(parts, where, saver, dealer.clocks()));
    this.duties =
        new Duties(parts, raft, archivist, sink -> duty -> new Delivery(parts, sink, duty).run());
    this.sinks = new SinksHandler(parts, duties);
  }

  static Path directory(NodeConfig config) {
    return config.raft().directory().resolve("feed");
  }

  /** Call it once the node replicates. */
  public void start() {
    if (parts.config().feed().enabled()) {
      duties.start();
    }
    mirror.start();
  }

  /** The calls of operators that it answers. */
  public CallHandlers handlers() {
    return new CallHandlers()
        .atOnce(ControlGrpc.getSinksMethod(), request -> status())
        .atOnce(ControlGrpc.getAddSinkMethod(), sinks::add)
        .atOnce(ControlGrpc.getRemoveSinkMethod(), sinks::remove)
        .atOnce(ControlGrpc.getReplaySinkMethod(), sinks::replay)
        .on(
            ControlGrpc.getSaveSnapshotMethod(),
            request -> Archivist.saveAnywhere(request, saver, archivist));
  }

  /** What it reads. */
  public NodeMirror mirror() {
    return mirror;
  }

  /** What is kept, and how far each sink is. */
  public SinksReply status() {
    return sinks.show();
  }

  /** What a ready node tells, too. */
  public List<String> warnings() {
    if (!parts.config().feed().enabled()) {
      return List.of();
    }
    SinksReply now = status();
    return Stream.concat(
            Stream.concat(
                Stream.of(now.getWaiting())
                    .filter(why -> !why.isEmpty())
                    .map(why -> "the feed waits: " + why),
                archivist.stream().flatMap(Archivist::warnings)),
            now.getSinksList().stream()
                .filter(sink -> !sink.getError().isEmpty())
                .map(
                    sink ->
                        "sink %s is not receiving changes; see marmot feed status"
                            .formatted(sink.getName())))
        .toList();
  }

  /** See {@link dev.marmot.node.control.api.ControlPlane#changes}. */
  public void changes(ChangesRequest request, Consumer<List<ChangeEvent>> batches)
      throws InterruptedException {
    FeedStart start;
    EventFilter filter;
    try {
      start = FeedStart.parse(request.getFrom().isEmpty() ? "now" : request.getFrom());
      filter =
          EventFilter.of(
              Map.of(
                  "tables",
                  request.getTables(),
                  "omit",
                  request.getOmit(),
                  "operations",
                  request.getOperations(),
                  "format",
                  request.getFormat()));
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, String.valueOf(e.getMessage()), e);
    }
    try (FeedCursor cursor = new FeedCursor(parts, start)) {
      FeedSource source = parts.source();
      EventWriter events =
          new EventWriter(
              source,
              filter,
              Optional.empty(),
              batch -> {
                cursor.check();
                batches.accept(batch);
              });
      while (true) {
        if (batches instanceof ResumeListener listener && cursor.canResume()) {
          listener.reached(new FeedStart.After(cursor.position(), source.history()));
        }
        cursor.tell(filter, events);
        cursor.await();
      }
    } catch (FeedGapException e) {
      throw new ControlException(Kind.GONE, String.valueOf(e.getMessage()), e);
    }
  }

  @Override
  public void close() {
    duties.close();
  }
}
