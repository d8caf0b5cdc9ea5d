package dev.marmot.node.exec;

import dev.marmot.node.config.HealthConfig;
import dev.marmot.raft.JobThread;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks one run of the application whether it answers, on a thread of its own. Thread-safe. */
final class HealthCheck implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(HealthCheck.class);
  private static final int REST_MILLIS = 100;
  private static final int REST_BYTES = 64 << 10;
  private static final Pattern STATUS = Pattern.compile("HTTP/1\\.\\d (\\d{3})");
  private static final int STATUS_BYTES = "HTTP/1.1 200".length();
  private static final int SERVER_ERROR = 500;
  private static final int CHECKS_PER_TIMEOUT = 10;
  private static final Duration STARTING_PAUSE = Duration.ofMillis(250);

  private final HealthConfig config;
  private final Thread thread = JobThread.daemon("exec-health", this::run);
  private final long startedNanos = System.nanoTime();
  private volatile String problem = "no answer";
  private volatile boolean answered;
  private volatile long firstNanos;
  private volatile long lastNanos;

  HealthCheck(HealthConfig config) {
    this.config = config;
  }

  void start() {
    thread.start();
  }

  private void run() {
    try {
      while (true) {
        problem = ask();
        if (problem.isEmpty()) {
          lastNanos = System.nanoTime();
          firstNanos = answered ? firstNanos : lastNanos;
          answered = true;
        }
        Thread.sleep(
            (answered ? config.timeout().dividedBy(CHECKS_PER_TIMEOUT) : STARTING_PAUSE)
                .toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the run has ended
    }
  }

  /** Returns what is wrong; empty if nothing is. Waits in line behind a slow request. */
  private String ask() {
    int millis = (int) config.timeout().toMillis();
    String request =
        "%s HTTP/1.1\r\nHost: %s\r\nUser-Agent: marmot-health\r\nConnection: close\r\n\r\n"
            .formatted(config.path().map(it -> "GET " + it).orElse("OPTIONS /"), config.address());
    try (Socket open = new Socket()) {
      open.connect(new InetSocketAddress(config.address().host(), config.address().port()), millis);
      open.setSoTimeout(millis);
      open.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      byte[] head = open.getInputStream().readNBytes(STATUS_BYTES);
      readOn(open);
      return judge(new String(head, StandardCharsets.US_ASCII));
    } catch (IOException e) {
      return String.valueOf(e.getMessage());
    }
  }

  /** Closing at once would make many servers log a broken pipe. */
  private static void readOn(Socket open) {
    try {
      open.setSoTimeout(REST_MILLIS);
      var unused = open.getInputStream().skip(REST_BYTES);
    } catch (IOException e) {
      log.atTrace().setCause(e).log("health check response not read to its end");
    }
  }

  private String judge(String head) {
    Matcher status = STATUS.matcher(head);
    if (!status.matches()) {
      return "no HTTP response";
    }
    return config.path().isPresent() && Integer.parseInt(status.group(1)) >= SERVER_ERROR
        ? "status " + status.group(1)
        : "";
  }

  /** Whether it has answered, and has missed no more than a few checks since. */
  boolean isHealthy() {
    return answered && since(lastNanos).compareTo(config.timeout().dividedBy(2)) < 0;
  }

  /** From its first answer to its last one. */
  Duration healthyFor() {
    return answered ? Duration.ofNanos(lastNanos - firstNanos) : Duration.ZERO;
  }

  /** Why the application is to be restarted; empty while it has time. */
  Optional<String> failure() {
    Duration limit = answered ? config.timeout() : config.startup();
    if (since(answered ? lastNanos : startedNanos).compareTo(limit) < 0) {
      return Optional.empty();
    }
    return Optional.of(
        "has %s at %s for %d s (%s), which is the limit of %s"
            .formatted(
                answered ? "failed its health check" : "not begun to answer",
                config.address(),
                limit.toSeconds(),
                problem.isEmpty() ? "no answer" : problem,
                answered ? "--exec-health-timeout" : "--exec-startup"));
  }

  private static Duration since(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos);
  }

  /** A check that is under way ends with the application's process. */
  @Override
  public void close() {
    thread.interrupt();
  }
}
