package dev.marmot.node.control.api;

import dev.marmot.libc.CFunction;
import dev.marmot.raft.JobThread;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Forwards connections on loopback through sockets of other users. Needs root. Thread-safe. */
final class UserRelay implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(UserRelay.class);

  /** Bytes that its clients have sent. */
  final AtomicLong received = new AtomicLong();

  private final ServerSocket server;

  interface Opening<T> {
    T open() throws IOException;
  }

  UserRelay(int listener, int caller, int target) throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    server = as(listener, () -> new ServerSocket(0, 50, loopback));
    start(
        () -> {
          while (true) {
            Socket near = as(listener, server::accept);
            Socket far = as(caller, () -> new Socket(loopback, target));
            start(() -> forward(near, far, received));
            start(() -> forward(far, near, new AtomicLong()));
          }
        });
  }

  /** A connection of a user. */
  static SocketChannel connect(int uid, InetSocketAddress address) throws IOException {
    return as(uid, () -> SocketChannel.open(address));
  }

  /** A socket belongs to the file system user of the thread that opens it; see setfsuid(2). */
  private static <T> T as(int uid, Opening<T> socket) throws IOException {
    int before = CFunction.SETFSUID.call(uid);
    try {
      return socket.open();
    } finally {
      CFunction.SETFSUID.call(before);
    }
  }

  private static long forward(Socket from, Socket to, AtomicLong bytes) throws IOException {
    try (from;
        to) {
      byte[] buffer = new byte[8192];
      for (int n; (n = from.getInputStream().read(buffer)) > 0; ) {
        bytes.addAndGet(n);
        to.getOutputStream().write(buffer, 0, n);
      }
      return bytes.get();
    }
  }

  private static void start(Opening<?> work) {
    JobThread.daemon(
            "relay",
            () -> {
              try {
                work.open();
              } catch (IOException e) {
                log.atDebug().setCause(e).log("a socket of the relay was closed");
              }
            })
        .start();
  }

  int port() {
    return server.getLocalPort();
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
