package dev.marmot.node.failover.exec;

import dev.marmot.node.config.Address;
import dev.marmot.node.config.HealthConfig;
import dev.marmot.raft.JobThread;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A program that listened at {@code --proxy-to} before a run of the application. It gets no request
 * until that run shows it to be a web server in front of the application. A stray copy of the
 * application makes the run exit first, or shares the port with it. Thread-safe.
 */
final class ForeignListener implements AutoCloseable {
  private static final Duration SAMPLE = Duration.ofMillis(250);
  private static final Duration PROBE = Duration.ofSeconds(2);
  private static final String BAD_GATEWAY = "status 502";

  // An application that is busy may be migrating, and has not tried the port yet.
  private static final Duration BUSY_CPU = SAMPLE.dividedBy(10);
  private static final Duration IDLE_AFTER_LISTENING = Duration.ofSeconds(1);
  private static final Duration IDLE_WITHOUT_LISTENING = Duration.ofSeconds(30);

  private final int port;
  private final HealthProbe probe;
  private final Set<String> sockets;
  private final boolean lackedBackend;
  private volatile Verdict verdict = Verdict.UNDECIDED;
  private volatile boolean closed;

  enum Verdict {
    UNDECIDED,
    WEB_SERVER,
    STRAY_COPY,
    /** It has ended, and the application has the port. */
    GONE
  }

  /** Asks it once. Call before the run starts. */
  ForeignListener(Address address) {
    this.port = address.port();
    this.probe = new HealthProbe(new HealthConfig(address, Optional.of("/"), PROBE, PROBE));
    this.sockets = Listeners.onPort(port);
    this.lackedBackend = probe.request().equals(BAD_GATEWAY);
  }

  Verdict verdict() {
    return verdict;
  }

  /** Watches the processes of the run on a thread of its own, until there is a verdict. */
  void watch(Supplier<List<Long>> application, Runnable decided) {
    JobThread.daemon(
            "exec-port",
            () -> {
              try {
                verdict = judge(application);
                decided.run();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            })
        .start();
  }

  private Verdict judge(Supplier<List<Long>> application) throws InterruptedException {
    Duration cpu = Duration.ZERO;
    Duration idle = Duration.ZERO;
    Duration idleListening = Duration.ZERO;
    while (!closed) {
      Thread.sleep(SAMPLE.toMillis()); // no event reports a new socket
      List<Long> pids = application.get();
      Set<String> own =
          pids.stream().flatMap(pid -> Listeners.of(pid).stream()).collect(Collectors.toSet());
      Set<String> onPort = Listeners.onPort(port);
      if (!Collections.disjoint(own, onPort)) {
        return Collections.disjoint(sockets, onPort) ? Verdict.GONE : Verdict.STRAY_COPY;
      }
      Duration before = cpu;
      cpu = cpuTime(pids);
      if (cpu.minus(before).abs().compareTo(BUSY_CPU) <= 0) {
        idle = idle.plus(SAMPLE);
        idleListening = own.isEmpty() ? Duration.ZERO : idleListening.plus(SAMPLE);
      }
      if (idleListening.compareTo(IDLE_AFTER_LISTENING) >= 0
          || idle.compareTo(IDLE_WITHOUT_LISTENING) >= 0
          || (lackedBackend && probe.request().isEmpty())) {
        return Verdict.WEB_SERVER;
      }
    }
    return Verdict.UNDECIDED;
  }

  private static Duration cpuTime(List<Long> pids) {
    return ProcessTable.handles(pids).stream()
        .flatMap(process -> process.info().totalCpuDuration().stream())
        .reduce(Duration.ZERO, Duration::plus);
  }

  @Override
  public void close() {
    closed = true;
  }
}
