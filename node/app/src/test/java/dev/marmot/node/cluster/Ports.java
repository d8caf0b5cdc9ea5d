package dev.marmot.node.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Ports for nodes, each given out once. They lie below those that systems choose for connections,
 * so that nobody takes the port of a node that is down. Tests that run at the same time in other
 * processes begin elsewhere. Thread-safe.
 */
final class Ports {
  private static final AtomicInteger NEXT =
      new AtomicInteger(Integer.getInteger("first.port", 10_000));

  private Ports() {}

  static int next() {
    int port = NEXT.getAndIncrement();
    try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    } catch (BindException e) {
      return next(); // somebody else listens there
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static List<Integer> next(int count) {
    return IntStream.range(0, count).mapToObj(i -> next()).toList();
  }
}
