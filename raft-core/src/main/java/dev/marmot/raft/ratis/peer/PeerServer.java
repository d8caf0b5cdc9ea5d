package dev.marmot.raft.ratis.peer;

import dev.marmot.raft.JobThread;
import dev.marmot.raft.NetworkFaults;
import dev.marmot.raft.Strangers;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The port at which other nodes reach this one. Thread-safe; has a thread of its own. */
public final class PeerServer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PeerServer.class);

  /** Each member opens three connections. */
  private static final int MOST_STRANGERS = 128;

  private static final int MOST_CONNECTIONS = 512;
  private static final int BACKLOG = 1024;

  /** For a whole handshake, however its bytes trickle. */
  private static final long HANDSHAKE_MILLIS = 2L * Handshake.MILLIS;

  private static final int DRAINED_BYTES = 32 << 10;
  private static final long WARN_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final ServerSocket socket;
  private final PeerService service;
  private final Set<Socket> callers = ConcurrentHashMap.newKeySet();
  private final Strangers<Socket> strangers = new Strangers<>(MOST_STRANGERS);
  private final ScheduledThreadPoolExecutor deadlines;
  private final AtomicLong refused = new AtomicLong();
  private final AtomicLong warned = new AtomicLong(System.nanoTime() - WARN_NANOS);
  private final Thread acceptor;
  private volatile boolean closed;

  private PeerServer(ServerSocket socket, PeerService service) {
    this.socket = socket;
    this.service = service;
    this.acceptor = JobThread.daemon(service.self() + "-port", this::accept);
    this.deadlines = JobThread.open(service.self() + "-handshakes");
  }

  /** Answers from now on. */
  public static PeerServer open(String host, int port, PeerService service) throws IOException {
    ServerSocket socket = new ServerSocket();
    try {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(host, port), BACKLOG);
    } catch (IOException | RuntimeException e) {
      socket.close();
      throw new IOException(
          "cannot listen on %s port %d: %s"
              .formatted(host, port, NetworkFaults.listening("bind", host, port, e)),
          e);
    }
    PeerServer server = new PeerServer(socket, service);
    server.acceptor.start();
    return server;
  }

  /** The port that is bound. */
  public int port() {
    return socket.getLocalPort();
  }

  private void accept() {
    while (!closed) {
      try {
        admit(socket.accept());
      } catch (IOException e) {
        if (!closed) {
          log.atWarn().setCause(e).log("cannot accept a connection");
          pause();
        }
      }
    }
  }

  private void admit(Socket caller) {
    if (callers.size() >= MOST_CONNECTIONS) {
      refused(caller, MOST_CONNECTIONS + " connections are open");
      hangUp(caller);
      return;
    }
    callers.add(caller);
    strangers.add(caller, caller.getInetAddress()).ifPresent(this::hangUp);
    ScheduledFuture<?> deadline =
        deadlines.schedule(() -> hangUp(caller), HANDSHAKE_MILLIS, TimeUnit.MILLISECONDS);
    JobThread.daemon(service.self() + "-serves-" + caller.getPort(), () -> serve(caller, deadline))
        .start();
  }

  private void serve(Socket caller, ScheduledFuture<?> deadline) {
    try {
      Optional<Handshake.Accepted> accepted = shakeHands(caller);
      if (accepted.isPresent() && strangers.remove(caller) && deadline.cancel(false)) {
        new PeerSession(accepted.get(), service, Thread.currentThread().getName()).read();
      }
    } catch (IOException e) {
      log.atDebug().addKeyValue("reason", e.toString()).log("a connection did not begin");
    } finally {
      deadline.cancel(false);
      hangUp(caller);
    }
  }

  private Optional<Handshake.Accepted> shakeHands(Socket caller) throws IOException {
    try {
      return new Handshake(caller, service.trust()).answer();
    } catch (DistrustException e) {
      refused(caller, String.valueOf(e.getMessage()));
      // Closing with bytes unread would reset the connection, and the caller would not learn why.
      caller.shutdownOutput();
      var unused = caller.getInputStream().readNBytes(DRAINED_BYTES);
      throw e;
    }
  }

  /** Strangers do not fill the log: it has a line a minute at most. */
  private void refused(Socket caller, String why) {
    long count = refused.incrementAndGet();
    long last = warned.get();
    long now = System.nanoTime();
    if (now - last >= WARN_NANOS && warned.compareAndSet(last, now)) {
      log.atWarn()
          .addKeyValue("from", caller.getInetAddress().getHostAddress())
          .addKeyValue("reason", why)
          .addKeyValue("refused", count)
          .log("connection refused");
    }
  }

  private void hangUp(Socket caller) {
    var unused = strangers.remove(caller);
    callers.remove(caller);
    try {
      caller.close();
    } catch (IOException e) {
      log.atDebug().setCause(e).log("closing a connection");
    }
  }

  /** As when there are too many open files: it gets better, and nobody tells. */
  private static void pause() {
    try {
      Thread.sleep(100);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** The port is free when this returns. */
  @Override
  public void close() {
    closed = true;
    try {
      socket.close();
    } catch (IOException e) {
      log.atWarn().setCause(e).log("cannot close the port");
    }

    // Java gives the port free when nobody waits at it any more.
    JobThread.awaitEnd(acceptor);
    callers.forEach(this::hangUp);
    deadlines.shutdownNow();
  }
}
