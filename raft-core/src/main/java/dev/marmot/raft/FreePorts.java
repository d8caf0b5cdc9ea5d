package dev.marmot.raft;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;

/**
 * Loopback ports that stay free until a node binds them, and while it is down. They lie below the
 * ephemeral range, from which the system gives ports to any connection. A process reserves a
 * hundred at a time by holding the first of them, as scripts/harness/ports.py does. Thread-safe.
 */
public final class FreePorts {
  private static final int FIRST = 11_000;
  private static final int BATCH = 100;
  private static final int BATCHES = 100;

  /** Open until the process ends. */
  private static final List<Socket> RESERVED = new ArrayList<>();

  private static int next;

  private FreePorts() {}

  /** A port that has not been given out before. */
  public static synchronized int next() {
    try {
      while (true) {
        if (next % BATCH == 0) {
          next = reserve() + 1;
        }
        try (Socket probe = new Socket()) {
          if (binds(probe, next++)) {
            return probe.getLocalPort();
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot find a free port: " + e.getMessage(), e);
    }
  }

  public static List<Integer> next(int count) {
    return IntStream.range(0, count).mapToObj(i -> next()).toList();
  }

  private static int reserve() throws IOException {
    int start = ThreadLocalRandom.current().nextInt(BATCHES);
    for (int i = 0; i < BATCHES; i++) {
      Socket socket = new Socket();
      if (binds(socket, FIRST + (start + i) % BATCHES * BATCH)) {
        RESERVED.add(socket);
        return socket.getLocalPort();
      }
      socket.close();
    }
    throw new BindException(
        "those from %d to %d are in use".formatted(FIRST, FIRST + BATCHES * BATCH - 1));
  }

  private static boolean binds(Socket socket, int port) throws IOException {
    try {
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return true;
    } catch (BindException e) {
      return false;
    }
  }
}
