package dev.marmot.node.failover.exec;

import dev.marmot.node.failover.primary.WriteAccess;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of the application: its processes and its watchdog. Confined to the supervisor's thread,
 * except for {@link #signal}, {@link #pause} and {@link #pids}.
 */
final class ApplicationRun {
  /** The watchdog kills this long before the lease ends, which covers its own scheduling delay. */
  private static final Duration KILL_MARGIN = Duration.ofMillis(100);

  private static final Logger log = LoggerFactory.getLogger(ApplicationRun.class);
  private static final String MARKER = "MARMOT_RUN_ID";
  private static final Duration KILL_LIMIT = Duration.ofSeconds(5);
  private static final long POLL_MILLIS = 10;

  private final ApplicationCommand command;
  private final long term;
  private final ProcessSet processes;
  private final Pauses pauses;
  private final Watchdog watchdog;
  private final String marker;
  private final WriteAccess access;
  private final long started = System.nanoTime();
  private Optional<String> stopFailure = Optional.empty();

  /** How a run ended. */
  enum Ending {
    EXITED,
    /** It outlasted the grace period. */
    KILLED,
    LEASE_EXPIRED,
    WATCHDOG_LOST
  }

  private ApplicationRun(
      ApplicationCommand command,
      long term,
      ProcessSet processes,
      Watchdog watchdog,
      String marker,
      WriteAccess access) {
    this.command = command;
    this.term = term;
    this.processes = processes;
    this.pauses = new Pauses(processes, watchdog);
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
    ProcessSet processes = command.startGate(term, Map.of(MARKER, id));
    ProcessHandle gate = processes.leader();
    Watchdog watchdog = null;
    try {
      watchdog =
          Watchdog.start(
              processes, marker, environment -> command.prepareWatchdog(environment, term));
      while (gate.isAlive() && !ProcessTable.livesInGroup(gate.pid(), gate.pid())) {
        Thread.sleep(1); // until setsid has run
      }
      ApplicationRun run = new ApplicationRun(command, term, processes, watchdog, marker, access);
      run.renewDeadline();
      command.open(processes.child());
      var unused =
          CompletableFuture.anyOf(processes.child().onExit(), watchdog.onExit()).thenRun(exited);
      return run;
    } catch (IOException | InterruptedException | RuntimeException e) {
      gate.destroyForcibly();
      if (watchdog != null) {
        watchdog.finish();
      }
      processes.close();
      throw e;
    }
  }

  long pid() {
    return processes.leader().pid();
  }

  List<Long> pids() {
    return processes.pids();
  }

  /** See {@link Pauses#begin}. */
  Runnable pause(Consumer<Duration> ended) {
    return pauses.begin(ended);
  }

  /** How the stop command failed, after {@link #stop}. */
  Optional<String> stopFailure() {
    return stopFailure;
  }

  Duration age() {
    return Duration.ofNanos(System.nanoTime() - started);
  }

  boolean isIntact() {
    return processes.leader().isAlive() && processes.child().isAlive() && watchdog.isAlive();
  }

  /** Of the first process, after {@link #stop}; 128 plus the number of a signal that killed it. */
  int exitCode() {
    return processes.child().isAlive() ? -1 : processes.child().exitValue();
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

  /**
   * Runs the stop command, signals the group, and then the processes that have outlived the group.
   * Kills what remains when the grace period or the lease ends.
   */
  Ending stop(String signal, Duration grace) throws InterruptedException {
    long end = System.nanoTime() + grace.toNanos();
    if (!watchdog.hasExpired() && !leaseIsOver()) {
      runStopCommand(grace, end);
    }
    watchdog.signalGroup(signal);
    waitWhile(() -> watchdog.isAlive() && groupLives(), end);
    if (!groupLives()) { // until then, a parent may be stopping its children in its own order
      ProcessTable.handles(pids()).forEach(ProcessHandle::destroy);
      // A listing can miss a process that is being adopted; the subreaper stays for it.
      waitWhile(
          () -> watchdog.isAlive() && (processes.child().isAlive() || !pids().isEmpty()), end);
    }
    boolean guarded = watchdog.isAlive();
    boolean lives = groupLives() || !pids().isEmpty();
    boolean cutShort = lives && leaseIsOver();
    boolean expired = watchdog.finish() || cutShort;
    killRemains();
    processes.close();
    if (expired) {
      return Ending.LEASE_EXPIRED;
    }
    if (!guarded) {
      return Ending.WATCHDOG_LOST;
    }
    return lives ? Ending.KILLED : Ending.EXITED;
  }

  /** Unless it succeeds here, the watchdog runs it once more. */
  private void runStopCommand(Duration grace, long end) throws InterruptedException {
    try {
      Process stop = command.startStopCommand(term, grace).orElse(null);
      if (stop == null) {
        return;
      }
      waitWhile(stop::isAlive, end);
      if (stop.isAlive()) {
        stopFailure = leaseIsOver() ? Optional.empty() : Optional.of("did not finish in time");
        ProcessTable.matching(
                pid -> pid == stop.pid() || ProcessTable.livesInGroup(pid, stop.pid()))
            .forEach(ProcessHandle::destroyForcibly);
      } else if (stop.exitValue() == 0) {
        watchdog.stopped();
        command.stopped();
      } else {
        stopFailure = Optional.of("exited with code " + stop.exitValue());
      }
    } catch (IOException e) {
      stopFailure = Optional.of("could not be started: " + e.getMessage());
    }
  }

  /** Keeps the watchdog informed meanwhile, and gives up with the lease. */
  void waitWhile(BooleanSupplier condition, long end) throws InterruptedException {
    while (condition.getAsBoolean() && System.nanoTime() - end < 0 && !leaseIsOver()) {
      renewDeadline();
      Thread.sleep(POLL_MILLIS); // only a parent is told of an exit
    }
  }

  private boolean leaseIsOver() {
    return access.leaseLeft().filter(left -> left.compareTo(KILL_MARGIN) <= 0).isPresent();
  }

  private boolean groupLives() {
    return processes.leader().isAlive() || !ProcessTable.matching(this::inGroup).isEmpty();
  }

  private boolean inGroup(long pid) {
    return ProcessTable.livesInGroup(pid, pid());
  }

  /** Waits for the watchdog's signals to take effect, and stands in for one that was killed. */
  private void killRemains() throws InterruptedException {
    long end = System.nanoTime() + KILL_LIMIT.toNanos();
    while (true) {
      List<Long> tracked = pids();
      List<ProcessHandle> remains =
          ProcessTable.matching(
              pid ->
                  tracked.contains(pid) || inGroup(pid) || ProcessTable.hasVariable(pid, marker));
      if (remains.isEmpty() && !processes.child().isAlive()) {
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
