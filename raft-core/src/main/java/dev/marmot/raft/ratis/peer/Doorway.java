package dev.marmot.raft.ratis.peer;

import com.google.protobuf.ByteString;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;

/**
 * The port of a node before its raft logs are open: calls between nodes and nothing of Raft, so
 * that a node which does not know yet whether it may vote cannot. Thread-safe.
 */
public final class Doorway implements AutoCloseable {
  private final ScheduledExecutorService timer;
  private final Peers peers;
  private final PeerServer server;

  private Doorway(ScheduledExecutorService timer, Peers peers, PeerServer server) {
    this.timer = timer;
    this.peers = peers;
    this.server = server;
  }

  public static Doorway open(RaftOptions options) throws IOException {
    PeerService service = new PeerService(options.identity(), options.handlers());
    PeerServer server = PeerServer.open(options.bindHost(), options.bindPort(), service);
    ScheduledExecutorService timer = JobThread.open(options.self() + "-doorway");
    return new Doorway(timer, new Peers(options, timer), server);
  }

  public CompletableFuture<ByteString> call(
      NodeId node, String method, ByteString request, Duration timeout) {
    return peers.call(node, method, request, timeout);
  }

  /** The port is free when this returns. */
  @Override
  public void close() {
    peers.close();
    timer.shutdownNow();
    server.close();
  }
}
