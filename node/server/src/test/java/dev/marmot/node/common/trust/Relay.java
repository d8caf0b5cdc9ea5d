package dev.marmot.node.common.trust;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import javax.net.ServerSocketFactory;
import javax.net.SocketFactory;

/** Passes connections on to a port of this machine, and records their bytes. Thread-safe. */
final class Relay implements AutoCloseable {
  private final ServerSocket listener;
  private final SocketFactory outgoing;
  private final ByteArrayOutputStream seen = new ByteArrayOutputStream();

  Relay(ServerSocketFactory incoming, SocketFactory outgoing) throws IOException {
    this.listener = incoming.createServerSocket(0, 8, InetAddress.getLoopbackAddress());
    this.outgoing = outgoing;
  }

  private interface Work {
    void run() throws IOException;
  }

  /** Starts, and returns its own port. */
  int to(int port) {
    start(
        () -> {
          while (!listener.isClosed()) {
            Socket caller = listener.accept();
            Socket callee = outgoing.createSocket(InetAddress.getLoopbackAddress(), port);
            start(() -> copy(caller, callee));
            start(() -> copy(callee, caller));
          }
        });
    return listener.getLocalPort();
  }

  private void copy(Socket from, Socket to) throws IOException {
    try (to) {
      byte[] buffer = new byte[4096];
      for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
        seen.write(buffer, 0, count);
        to.getOutputStream().write(buffer, 0, count);
      }
    }
  }

  private static void start(Work work) {
    Thread thread =
        new Thread(
            () -> {
              try {
                work.run();
              } catch (IOException e) {
                System.out.println("the relay's connection has ended: " + e);
              }
            });
    thread.setDaemon(true);
    thread.start();
  }

  String seen() {
    return seen.toString(StandardCharsets.ISO_8859_1);
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
