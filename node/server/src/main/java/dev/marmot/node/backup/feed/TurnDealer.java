package dev.marmot.node.backup.feed;

import dev.marmot.node.config.NodeConfig;
import dev.marmot.proto.v1.SinkStates;
import dev.marmot.proto.v1.SinkTurn;
import dev.marmot.proto.v1.TurnsReply;
import dev.marmot.proto.v1.TurnsRequest;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftNode;
import dev.marmot.raft.file.DurableFile;
import dev.marmot.sqlite.file.db.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * What every node answers about the sinks while it leads the order log, also one without a feed.
 * Thread-safe.
 */
public final class TurnDealer {
  private final NodeId self;
  private final CompletableFuture<RaftNode> raft;
  private final SinkBook book;
  private final Turns turns = new Turns();
  private volatile Supplier<Map<Integer, Long>> clocksAhead = Map::of;

  /**
   * @param cluster its id
   */
  public TurnDealer(NodeConfig config, String cluster, CompletableFuture<RaftNode> raft)
      throws IOException {
    this.self = config.self();
    this.raft = raft;
    this.book = new SinkBook(Feed.directory(config).resolve("sinks"), cluster);
  }

  /** Records, before the first start of a cluster, the history from which it is restored. */
  public static void continueHistory(NodeConfig config, String history) throws IOException {
    PrivateFiles.directory(config.raft().directory());
    DurableFile.write(
        Files.createDirectories(Feed.directory(config)).resolve("sinks"),
        SinkStates.newBuilder().setContinues(history).build().toByteArray());
  }

  /** See {@link WriterClocks}. */
  public void compareClocks(Supplier<Map<Integer, Long>> ahead) {
    clocksAhead = ahead;
  }

  WriterClocks clocks() {
    return new WriterClocks(() -> clocksAhead.get());
  }

  SinkBook book() {
    return book;
  }

  /**
   * Names this life of the cluster; empty when no node has had a feed, for all that is known here.
   */
  public String history() {
    return book.history();
  }

  public Map<String, PeerHandler> handlers() {
    return Map.ofEntries(Duties.TURNS.by(request -> raft.thenApply(node -> deal(node, request))));
  }

  private synchronized TurnsReply deal(RaftNode node, TurnsRequest request) {
    LogStatus order =
        node.status().stream()
            .findFirst()
            .filter(status -> status.leader().equals(Optional.of(self)))
            .orElseThrow(() -> new IllegalStateException(self + " does not lead the order log"));
    long now = System.nanoTime();
    int members = node.servers().size();
    book.merge(request.getKnown());
    List<SinkTurn> dealt = turns.deal(request, order.term(), members, now);
    if (turns.knowsAll(members, now)) {
      book.nameHistory();
    }
    return TurnsReply.newBuilder().setKnown(book.states()).addAllTurns(dealt).build();
  }
}
