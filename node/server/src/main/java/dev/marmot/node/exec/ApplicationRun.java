package dev.marmot.node.exec;

import dev.marmot.node.primary.WriteAccess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of the application: its process group and its watchdog. Confined to the supervisor's
 * thread, except for {@link #signal}.
 */
final class ApplicationRun {
  /** The watchdog kills this long before the lease ends, which covers its own scheduling delay. */
  private static final Duration KILL_MARGIN = Duration.ofMillis(100);

  private static final Logger log = LoggerFactory.getLogger(ApplicationRun.class);
  private static final String MARKER = "MARMOT_RUN_ID";
  private static final Duration KILL_LIMIT = Duration.ofSeconds(5);
  private static final long POLL_MILLIS = 10;

  private final Process process;
  private final Watchdog watchdog;
  private final String marker;
  private final WriteAccess access;
  private final long started = System.nanoTime();

  /** How a run ended. */
  enum Ending {
    EXITED,
    /** It outlasted the grace period. */
    KILLED,
    LEASE_EXPIRED,
    WATCHDOG_LOST
  }

  private ApplicationRun(Process process, Watchdog watchdog, String marker, WriteAccess access) {
    this.process = process;
    this.watchdog = watchdog;
    this.marker = marker;
    this.access = access;
  }

  /**
   * Starts the watchdog, then the application.
   *
   * @param exited called when either of them exits
   */
  static ApplicationRun start(
      ApplicationCommand command, long term, WriteAccess access, Runnable exited)
      throws IOException, InterruptedException {
    String id = UUID.randomUUID().toString();
    String marker = MARKER + "=" + id;
    ProcessBuilder builder = command.gate(term);
    builder.environment().put(MARKER, id);
    Process gate = builder.start();
    Watchdog watchdog = null;
    try {
      watchdog = Watchdog.start(gate.pid(), marker);
      while (gate.isAlive() && !ProcessTable.livesInGroup(gate.pid(), gate.pid())) {
        Thread.sleep(1);
      }
      ApplicationRun run = new ApplicationRun(gate, watchdog, marker, access);
      run.renewDeadline();
      command.open(gate);
      var unused = CompletableFuture.anyOf(gate.onExit(), watchdog.onExit()).thenRun(exited);
      return run;
    } catch (IOException | InterruptedException | RuntimeException e) {
      gate.destroyForcibly();
      if (watchdog != null) {
        watchdog.finish();
      }
      throw e;
    }
  }

  long pid() {
    return process.pid();
  }

  Duration age() {
    return Duration.ofNanos(System.nanoTime() - started);
  }

  boolean isIntact() {
    return process.isAlive() && watchdog.isAlive();
  }

  /** Of the first process, after {@link #stop}; 128 plus the number of a signal that killed it. */
  int exitCode() {
    return process.isAlive() ? -1 : process.exitValue();
  }

  /** Sends a signal to the first process only: workers often take SIGHUP as an order to exit. */
  void signal(String name) {
    watchdog.signalLeader(name);
  }

  /** Tells the watchdog when the lease ends. */
  void renewDeadline() {
    Duration now = ProcessTable.uptime(); // first, so that a pause here shortens the deadline
    watchdog.killAt(access.leaseLeft().map(left -> now.plus(left).minus(KILL_MARGIN)));
  }

  /** Signals the group, and kills what remains when the grace period or the lease ends. */
  Ending stop(String signal, Duration grace) throws InterruptedException {
    long end = System.nanoTime() + grace.toNanos();
    watchdog.signalGroup(signal);
    while (watchdog.isAlive() && groupLives() && System.nanoTime() - end < 0 && !leaseIsOver()) {
      renewDeadline();
      Thread.sleep(POLL_MILLIS);
    }
    boolean guarded = watchdog.isAlive();
    boolean lives = groupLives();
    boolean expired = watchdog.finish() || (lives && leaseIsOver());
    killRemains();
    if (expired) {
      return Ending.LEASE_EXPIRED;
    }
    if (!guarded) {
      return Ending.WATCHDOG_LOST;
    }
    return lives ? Ending.KILLED : Ending.EXITED;
  }

  private boolean leaseIsOver() {
    return access.leaseLeft().filter(left -> left.compareTo(KILL_MARGIN) <= 0).isPresent();
  }

  private boolean groupLives() {
    return process.isAlive() || !ProcessTable.matching(this::inGroup).isEmpty();
  }

  private boolean inGroup(long pid) {
    return ProcessTable.livesInGroup(pid, process.pid());
  }

  /** Waits for the watchdog's signals to take effect, and stands in for one that was killed. */
  private void killRemains() throws InterruptedException {
    long end = System.nanoTime() + KILL_LIMIT.toNanos();
    while (true) {
      List<ProcessHandle> remains =
          ProcessTable.matching(pid -> inGroup(pid) || ProcessTable.hasVariable(pid, marker));
      if (remains.isEmpty() && !process.isAlive()) {
        return;
      }
      if (System.nanoTime() - end > 0) {
        log.atError()
            .addKeyValue("pids", remains)
            .log(
                "cannot kill the application: its processes wait for a device or belong to another user; stop them manually");
        return;
      }
      remains.forEach(ProcessHandle::destroyForcibly);
      Thread.sleep(POLL_MILLIS);
    }
  }
}
