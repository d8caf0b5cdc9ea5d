package dev.marmot.node.control.bench;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * The least that agreement costs: an entry is written to a file and synced by a leader and, at the
 * same time, by followers to whom it is sent, until a majority has it. No commit can be ordered
 * sooner. Stateless.
 */
final class BareRound {
  private static final int ROUNDS = 300;
  private static final int ENTRY_BYTES = 4096;
  private static final double NANOS = 1e6;

  private BareRound() {}

  /** Median of some rounds, in milliseconds. */
  static double millis(Path directory, int nodes) throws IOException {
    try (ServerSocket port = new ServerSocket(0, nodes, InetAddress.getLoopbackAddress())) {
      List<Together.Job<long[]>> jobs = new ArrayList<>();
      for (int i = 1; i < nodes; i++) {
        Path file = directory.resolve("round" + i);
        jobs.add(() -> follow(port.getLocalPort(), file));
      }
      jobs.add(() -> lead(port, nodes, directory.resolve("round0")));
      List<long[]> times = Together.run(jobs);
      return Delay.percentile(times.get(times.size() - 1), 0.5) / NANOS;
    }
  }

  private static long[] lead(ServerSocket port, int nodes, Path file) {
    long[] times = new long[ROUNDS];
    List<Socket> followers = new ArrayList<>();
    try (FileChannel log = open(file)) {
      for (int i = 1; i < nodes; i++) {
        Socket follower = port.accept();
        follower.setTcpNoDelay(true);
        followers.add(follower);
      }
      byte[] entry = new byte[ENTRY_BYTES];
      int awaited = nodes / 2; // with the leader itself they are a majority
      for (int round = 0; round < ROUNDS; round++) {
        long begin = System.nanoTime();
        for (Socket follower : followers) {
          OutputStream out = follower.getOutputStream();
          out.write(entry);
          out.flush();
        }
        append(log, entry);
        for (int i = 0; i < followers.size(); i++) {
          if (i == awaited) {
            times[round] = System.nanoTime() - begin;
          }
          int unused = followers.get(i).getInputStream().read();
        }
        if (awaited >= followers.size()) {
          times[round] = System.nanoTime() - begin;
        }
      }
      return times;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      followers.forEach(BareRound::close);
      delete(file);
    }
  }

  private static long[] follow(int port, Path file) {
    try (Socket leader = new Socket(InetAddress.getLoopbackAddress(), port);
        FileChannel log = open(file)) {
      leader.setTcpNoDelay(true);
      InputStream in = leader.getInputStream();
      byte[] entry = in.readNBytes(ENTRY_BYTES);
      while (entry.length == ENTRY_BYTES) {
        append(log, entry);
        leader.getOutputStream().write(1);
        entry = in.readNBytes(ENTRY_BYTES);
      }
      return new long[0];
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      delete(file);
    }
  }

  private static FileChannel open(Path file) throws IOException {
    return FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
  }

  private static void append(FileChannel log, byte[] entry) throws IOException {
    int unused = log.write(ByteBuffer.wrap(entry));
    log.force(false);
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void delete(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
