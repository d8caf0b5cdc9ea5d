package dev.marmot.node.failover.exec;

import dev.marmot.proto.v1.ApplicationLine;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the application's recent lines, on their way to Marmot's own output. A {@code tee} copies
 * each stream, because a pipe into the JVM would break when that dies, while the application is
 * still saving its data. Thread-safe.
 */
final class ApplicationOutput implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ApplicationOutput.class);
  private static final int MAX_BYTES = 512 << 10;
  private static final int MAX_LINE_BYTES = 8 << 10;
  private static final String TEE =
      "trap '' HUP INT PIPE TERM; exec 3>&%d >&%d 2>/dev/null; tee /dev/fd/3; exec cat";

  private final NodeId self;
  private final Map<Boolean, Process> tees = new HashMap<>();
  private final Deque<ApplicationLine> lines = new ArrayDeque<>();
  private long bytes;
  private long lastMicros;

  ApplicationOutput(NodeId self) {
    this.self = self;
  }

  /** Where a new process writes its standard output or error. */
  synchronized Redirect redirect(boolean error) {
    Process tee = tees.get(error);
    try {
      if (tee == null || !tee.isAlive()) {
        tee = start(error);
        tees.put(error, tee);
      }
      Path input = Path.of("/proc/" + tee.pid() + "/fd/0");
      // The application may become another user, and then open /dev/stderr.
      Files.setPosixFilePermissions(input, PosixFilePermissions.fromString("rw--w--w-"));
      return Redirect.appendTo(input.toFile());
    } catch (IOException e) {
      log.atWarn().setCause(e).log("`marmot app logs` will lack the application's output");
      return Redirect.INHERIT;
    }
  }

  private Process start(boolean error) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(
            "bash",
            "--norc",
            "-c",
            error ? TEE.formatted(1, 2) : TEE.formatted(2, 1),
            "marmot-output");
    builder.environment().keySet().retainAll(Set.of("PATH"));
    Process tee =
        (error ? builder.redirectError(Redirect.INHERIT) : builder.redirectOutput(Redirect.INHERIT))
            .start();
    JobThread.daemon(
            self + "-exec-output", () -> read(error ? tee.getInputStream() : tee.getErrorStream()))
        .start();
    return tee;
  }

  private void read(InputStream copy) {
    byte[] line = new byte[MAX_LINE_BYTES];
    int length = 0;
    try (copy) {
      for (int next = copy.read(); next >= 0; next = copy.read()) {
        if (next != '\n') {
          line[length++] = (byte) next;
        }
        if (next == '\n' || length == line.length) {
          add(new String(line, 0, length, StandardCharsets.UTF_8).stripTrailing());
          length = 0;
        }
      }
    } catch (IOException e) {
      log.atWarn().setCause(e).log("cannot read the application's output");
    }
  }

  private synchronized void add(String text) {
    lastMicros = Math.max(lastMicros + 1, ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now()));
    lines.add(
        ApplicationLine.newBuilder()
            .setNode(self.value())
            .setMicros(lastMicros)
            .setText(text)
            .build());
    bytes += lines.getLast().getSerializedSize();
    while (bytes > MAX_BYTES) {
      bytes -= lines.remove().getSerializedSize();
    }
  }

  synchronized List<ApplicationLine> after(long micros) {
    return lines.stream().filter(line -> line.getMicros() > micros).toList();
  }

  /** Each tee exits after its last writer. */
  @Override
  public synchronized void close() {
    for (Process tee : tees.values()) {
      try {
        tee.getOutputStream().close();
      } catch (IOException e) {
        log.atDebug().setCause(e).log("a tee has exited early");
      }
    }
  }
}
