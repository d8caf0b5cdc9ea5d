package dev.marmot.node.failover.exec;

import dev.marmot.node.common.runtime.Signals;
import dev.marmot.node.failover.exec.ApplicationRun.Ending;
import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.node.failover.primary.WriteAccess.StepWarnings;
import dev.marmot.node.failover.primary.WriteAccess.View;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.node.failover.proxy.Upstream;
import dev.marmot.proto.v1.ApplicationLine;
import dev.marmot.proto.v1.ApplicationReport;
import dev.marmot.raft.JobThread;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the application while this node may write. Thread-safe. */
public final class Supervisor implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Supervisor.class);
  private static final long TICK_MILLIS = 100;
  private static final Duration USUAL_START = Duration.ofSeconds(30);

  /** A command that is missing exits sooner. */
  private static final Duration REAL_RUN = Duration.ofMillis(500);

  private static final Duration PORT_ABSENCE = Duration.ofSeconds(10);
  private static final Duration LAST_PROBE = Duration.ofSeconds(2);
  private static final Duration BAD_STOP_SHOWN = Duration.ofHours(1);

  private final ApplicationCommand command;
  private final WriteAccess access;
  private final Duration lowLease;
  private final RestartPolicy policy;
  private final ApplicationMeters meters;
  private final Upstream upstream;
  private final ApplicationPort port;
  private final KnownWebServer webServer;
  private final Thread thread;
  private final Semaphore changes = new Semaphore(0);
  private final Queue<CompletableFuture<StepWarnings>> releases = new ConcurrentLinkedQueue<>();
  private final Queue<CompletableFuture<StepWarnings>> halts = new ConcurrentLinkedQueue<>();

  private volatile @Nullable ApplicationRun run;
  private volatile @Nullable String warning;
  private volatile List<String> stopWarnings = List.of();
  private volatile State state = State.STOPPED;
  private volatile Duration healthyFor = Duration.ZERO;
  private volatile BooleanSupplier onTrial = () -> false;
  private volatile BooleanSupplier caughtUp = () -> true;
  private volatile String stopSignal = "TERM";
  private volatile Runnable onFirstRun = () -> {};
  private final AtomicLong failures = new AtomicLong();
  private volatile boolean behindWebServer;

  /** Whether the last run ended before the program at its port proved to be a web server. */
  private volatile boolean displaced;

  private volatile boolean closed;
  private volatile boolean ended;

  // Confined to the thread.

  /** The view in which this node last served; null once it has released or lost that right. */
  private @Nullable View granted;

  private @Nullable CompletableFuture<Void> steppingDown;
  private Optional<HealthCheck> health = Optional.empty();
  private Optional<ForeignListener> unproven = Optional.empty();
  private long nextStart = System.nanoTime();
  private long warnUntil;
  private long stoppedNanos;
  private long nextPortStepDown = System.nanoTime();

  /**
   * Registers the step that stops the application. Steps registered later run before it.
   *
   * @param lease this node's {@code --primary-lease}
   */
  public Supervisor(
      ApplicationCommand command,
      WriteAccess access,
      Duration lease,
      ApplicationMeters meters,
      Upstream upstream) {
    this(command, access, lease, meters, upstream, new RestartPolicy());
  }

  Supervisor(
      ApplicationCommand command,
      WriteAccess access,
      Duration lease,
      ApplicationMeters meters,
      Upstream upstream,
      RestartPolicy policy) {
    this.upstream = upstream;
    this.port =
        new ApplicationPort(
            upstream.address(),
            command.data(),
            () -> run == null && access.view().role() == WriterRole.STANDBY);
    this.webServer = command.webServer(upstream.address());
    this.meters = meters;
    this.command = command;
    this.access = access;
    this.lowLease = lease.dividedBy(4);
    this.policy = policy;
    this.thread = JobThread.daemon(command.self() + "-exec", this::supervise);
    upstream.become(Upstream.State.CLOSED);
    access.watch(changes::release);
    access.beforeRelease(() -> request(releases));
  }

  /** What the application does on this node. */
  public enum State {
    STOPPED,
    STARTING,
    HEALTHY,
    UNHEALTHY
  }

  public State state() {
    return state;
  }

  public ApplicationPort port() {
    return port;
  }

  /**
   * Whether the program at {@code --proxy-to} is a web server that passes requests on to this run.
   */
  public boolean isBehindWebServer() {
    return behindWebServer;
  }

  /** Why a node that should serve cannot. */
  public Optional<String> obstacle() {
    return access.view().role() == WriterRole.STANDBY
        ? Optional.empty()
        : port.obstacle()
            .or(() -> displaced ? Optional.of(port.listener()) : Optional.empty())
            .map(why -> "the application cannot run: " + why);
  }

  /** For how long its present run has been healthy. */
  Duration healthyFor() {
    return healthyFor;
  }

  /** While this holds, another node takes over after the first failure. */
  void onTrialIf(BooleanSupplier untried) {
    onTrial = untried;
  }

  /** The application does not start before this holds. */
  public void waitUntil(BooleanSupplier fileHasCaughtUp) {
    caughtUp = fileHasCaughtUp;
  }

  /** Calls back once, when the application has been healthy. */
  public void onFirstRun(Runnable action) {
    onFirstRun = action;
  }

  /** For the other servers. */
  public ApplicationReport.Builder report() {
    return ApplicationReport.newBuilder()
        .setFailures(failures.get())
        .setState(state.name())
        .setLastFailure(Objects.requireNonNullElse(warning, ""));
  }

  /** Starts the application as soon as this node serves. */
  public void start() {
    thread.start();
  }

  /** For the status: the last failure, until a run has lasted, and a recent bad stop. */
  public List<String> warnings() {
    return Stream.concat(
            Stream.of(
                warning,
                port.warning().orElse(null),
                access.view().readable() && !caughtUp.getAsBoolean()
                    ? "the application waits until this node has caught up (--exec-wait), which needs a majority"
                    : null,
                state == State.UNHEALTHY ? "the application does not pass its health check" : null),
            stopWarnings.stream())
        .filter(Objects::nonNull)
        .toList();
  }

  /**
   * From now on the signals of this process reach the application too. The JVM keeps SIGQUIT and
   * SIGUSR2 for itself. SIGTERM and SIGINT stop the node, which stops the application in turn.
   */
  public void relaySignals() {
    Signals.prepend("HUP", () -> signal("HUP"));
    Signals.prepend("USR1", () -> signal("USR1"));
    Signals.prepend("INT", () -> stopSignal = "INT");
    if (ProcessHandle.current().pid() == 1) {
      log.atWarn()
          .log(
              "Java is process 1 and cannot reap the application's orphans; start it with the marmot launcher or an init process");
    }
  }

  /** Passes a signal to the application's first process, if it runs. */
  void signal(String name) {
    ApplicationRun current = run;
    if (current != null) {
      current.signal(name);
    }
  }

  /**
   * Returns when all threads of the application stand still, or after a second. The result resumes
   * it; otherwise the watchdog does within ten seconds.
   */
  public Runnable pause() {
    ApplicationRun current = run;
    return current == null ? () -> {} : current.pause(meters::paused);
  }

  /** The ids of all processes of the application. */
  public List<Long> processes() {
    ApplicationRun current = run;
    return current == null ? List.of() : current.pids();
  }

  /** Returns when the application has stopped. */
  @Override
  public void close() {
    closed = true;
    port.close();
    changes.release();
    JobThread.awaitEnd(thread);
  }

  /** Ends the present run. The next one begins as soon as {@link Upstream#hold} permits. */
  public CompletableFuture<StepWarnings> halt() {
    return request(halts);
  }

  /** Call when {@link Upstream#hold} may have changed. */
  public void wake() {
    changes.release();
  }

  /** The recent lines of the application that follow a time. */
  public List<ApplicationLine> output(long afterMicros) {
    return command.output().after(afterMicros);
  }

  private CompletableFuture<StepWarnings> request(Queue<CompletableFuture<StepWarnings>> stops) {
    CompletableFuture<StepWarnings> stopped = new CompletableFuture<>();
    stops.add(stopped);
    changes.release();
    if (ended || !thread.isAlive()) {
      stopped.complete(StepWarnings.NONE);
    }
    return stopped;
  }

  private void supervise() {
    try {
      while (!closed) {
        try {
          step();
        } catch (RuntimeException e) { // the watchdog still enforces the lease
          log.atError().setCause(e).log("cannot supervise the application, retrying");
        }
        boolean idle = granted == null && warning == null;
        var unused =
            changes.tryAcquire(idle ? 10 * TICK_MILLIS : TICK_MILLIS, TimeUnit.MILLISECONDS);
        changes.drainPermits();
      }
      stop("shutdown", true);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      ended = true;
      Stream.concat(releases.stream(), halts.stream())
          .forEach(stopped -> stopped.complete(StepWarnings.NONE));
      command.output().close();
    }
  }

  private void step() throws InterruptedException {
    while (!releases.isEmpty()) {
      granted = null;
      boolean ran = run != null;
      stop("handover or shutdown", true);
      releases.remove().complete(ran ? new StepWarnings(stopWarnings) : StepWarnings.NONE);
    }
    View view = access.view();
    if (hasLostLease(view)) {
      granted = null;
      stop("lease lost", false);
    } else if (view.serving()) {
      granted = view;
    }
    haltIfWanted();
    ApplicationRun current = run;
    if (current != null) {
      watch(current);
    } else if (!awaitsStepDown() && mayStart(view)) {
      switch (port.occupant()) {
        case NONE -> launch(view.term(), false);
        case UNKNOWN -> launch(view.term(), true);
        case STRAY_COPY -> port.obstacle().ifPresent(this::leavePort);
        case PASSING -> {}
      }
    }
    if (System.nanoTime() - stoppedNanos > BAD_STOP_SHOWN.toNanos()) {
      stopWarnings = List.of();
    }
    if (view.role() == WriterRole.STANDBY && System.nanoTime() - warnUntil > 0) {
      warning = null;
    }
  }

  private void haltIfWanted() throws InterruptedException {
    List<CompletableFuture<StepWarnings>> asked = List.copyOf(halts);
    if (asked.isEmpty() && !upstream.hold().refuses()) {
      return;
    }
    ApplicationRun current = run;
    if (current != null) {
      upstream.become(unproven.isEmpty() ? Upstream.State.STOPPING : Upstream.State.CLOSED);
      CompletableFuture<?> drained = upstream.drain();
      current.waitWhile(() -> !drained.isDone(), System.nanoTime() + command.grace(true).toNanos());
      stop("maintenance", true);
    }
    nextStart = System.nanoTime();

    asked.forEach(halt -> halt.complete(new StepWarnings(stopWarnings)));
    halts.removeIf(CompletableFuture::isDone);
  }

  /**
   * That the node has stopped serving is not enough: the application still answers its open
   * requests before a handover, and needs no quorum when all nodes write.
   */
  private boolean hasLostLease(View view) {
    boolean laterTerm =
        granted != null
            && granted.role() == WriterRole.PRIMARY
            && view.role() == WriterRole.PRIMARY
            && granted.term() != view.term();
    return view.role() == WriterRole.STANDBY
        || (laterTerm && run != null)
        || access.leaseLeft().filter(left -> left.compareTo(lowLease) <= 0).isPresent();
  }

  private boolean mayStart(View view) {
    return granted != null
        && upstream.hold().permits()
        && caughtUp.getAsBoolean()
        && (view.serving() || (view.role() == WriterRole.WRITER && view.readable()))
        && System.nanoTime() - nextStart >= 0;
  }

  /** If no other node takes over, the application starts here as soon as the port is free. */
  private void leavePort(String why) {
    nextStart = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
    if (access.view().role() == WriterRole.PRIMARY && System.nanoTime() - nextPortStepDown >= 0) {
      nextPortStepDown = System.nanoTime() + PORT_ABSENCE.toNanos();
      steppingDown = access.stepDown(why, PORT_ABSENCE).toCompletableFuture();
    }
  }

  private void launch(long term, boolean portIsTaken) throws InterruptedException {
    Optional<ForeignListener> listener =
        upstream
            .address()
            .filter(_ -> portIsTaken && !webServer.isKnown())
            .map(ForeignListener::new);
    try {
      ApplicationRun started = ApplicationRun.start(command, term, access, changes::release);
      run = started;
      state = State.STARTING;
      health = Optional.empty();
      unproven = listener;
      listener.ifPresentOrElse(
          it -> it.watch(started::pids, changes::release), () -> open(portIsTaken));
      meters.running(true);
      log.atInfo()
          .addKeyValue("pid", started.pid())
          .addKeyValue("term", term)
          .log("application started");
    } catch (IOException e) {
      failed("could not be started: " + e.getMessage());
    }
  }

  /** From now on the address of {@code --proxy-to} leads to this run. */
  private void open(boolean throughWebServer) {
    unproven = Optional.empty();
    displaced = false;
    behindWebServer = throughWebServer;
    webServer.remember(throughWebServer);
    upstream.become(Upstream.State.OPEN);
    health = command.health().map(config -> new HealthCheck(config, upstream));
    health.ifPresent(HealthCheck::start);
  }

  private void awaitVerdict(ApplicationRun current, ForeignListener.Verdict verdict)
      throws InterruptedException {
    if (verdict == ForeignListener.Verdict.STRAY_COPY || !current.isIntact()) {
      boolean exited = !current.isIntact();
      if (end(current, "TERM", false) == Ending.LEASE_EXPIRED) {
        logExpiry();
        return;
      }
      displaced = true;
      failed(
          (exited ? "exited with code " + current.exitCode() : "was stopped")
              + " while "
              + port.listener(),
          "if that is a copy of the application, stop and disable it; otherwise see the application's output");
      return;
    }
    current.renewDeadline();
    if (verdict != ForeignListener.Verdict.UNDECIDED) {
      open(verdict == ForeignListener.Verdict.WEB_SERVER);
    }
  }

  private void watch(ApplicationRun current) throws InterruptedException {
    if (unproven.isPresent()) {
      awaitVerdict(current, unproven.get().verdict());
      return;
    }
    Optional<String> hang = health.flatMap(HealthCheck::failure);
    if (hang.isPresent()) {
      stop("health check failed", false);
      policy.hung();
      failed(hang.get(), "see its output");
      return;
    }
    if (current.isIntact()) {
      current.renewDeadline();
      boolean healthy = health.map(HealthCheck::isHealthy).orElse(true);
      meters.healthy(healthy);
      boolean late = current.age().compareTo(USUAL_START) > 0 || state != State.STARTING;
      state = healthy ? State.HEALTHY : late ? State.UNHEALTHY : State.STARTING;
      healthyFor = health.map(HealthCheck::healthyFor).orElseGet(current::age);
      policy.running(healthyFor);
      if (healthy && current.age().compareTo(REAL_RUN) > 0) {
        Runnable first = onFirstRun;
        onFirstRun = () -> {};
        first.run();
      }
      if (policy.failures() == 0) {
        warning = null;
      }
      return;
    }
    Ending ending = end(current, "TERM", false);
    switch (ending) {
      case LEASE_EXPIRED -> logExpiry();
      case WATCHDOG_LOST -> failed("was killed because its watchdog process exited");
      case EXITED, KILLED -> failed("exited with code " + current.exitCode());
    }
  }

  private void stop(String reason, boolean planned) throws InterruptedException {
    ApplicationRun current = run;
    if (current == null) {
      return;
    }
    log.atInfo().addKeyValue("reason", reason).log("stopping the application");
    boolean patient = planned && isWell(current);
    Ending ending = end(current, stopSignal, patient);
    switch (ending) {
      case LEASE_EXPIRED -> logExpiry();
      case KILLED ->
          log.atWarn()
              .log(
                  "application killed: it did not exit in time; raise --exec-grace if it needs longer");
      case EXITED, WATCHDOG_LOST ->
          log.atInfo().addKeyValue("code", current.exitCode()).log("application stopped");
    }
    if (planned && ending != Ending.EXITED) {
      String why =
          ending == Ending.KILLED
              ? "it did not exit within %d s; raise --exec-grace if it needs longer"
                  .formatted(command.grace(patient).toSeconds())
              : "the node lost its lease or its watchdog meanwhile; see its log";
      stopWarnings =
          Stream.concat(
                  stopWarnings.stream(),
                  Stream.of(
                      "the application on %s was killed at a handover, and may have lost what it had not saved: %s"
                          .formatted(command.self(), why)))
              .toList();
    }
  }

  /** Waiting for an application that hangs would only lengthen the outage. */
  private boolean isWell(ApplicationRun current) throws InterruptedException {
    if (state == State.UNHEALTHY || health.isEmpty()) {
      return state != State.UNHEALTHY;
    }
    CompletableFuture<Boolean> answers = health.get().stillAnswers();
    current.waitWhile(() -> !answers.isDone(), System.nanoTime() + LAST_PROBE.toNanos());
    return answers.getNow(false);
  }

  private Ending end(ApplicationRun current, String signal, boolean patient)
      throws InterruptedException {
    health.ifPresent(HealthCheck::close);
    unproven.ifPresent(ForeignListener::close);
    upstream.become(
        patient && unproven.isEmpty() ? Upstream.State.STOPPING : Upstream.State.CLOSED);
    Ending ending = current.stop(signal, command.grace(patient));
    upstream.become(Upstream.State.CLOSED);
    port.released();
    behindWebServer = false;
    stoppedNanos = System.nanoTime();
    stopWarnings =
        current.stopFailure().stream()
            .map(
                how ->
                    "the command of --exec-stop on %s %s; check that the application has stopped"
                        .formatted(command.self(), how))
            .toList();
    stopWarnings.forEach(log::warn);
    run = null;
    state = State.STOPPED;
    healthyFor = Duration.ZERO;
    meters.running(false);
    meters.healthy(false);
    return ending;
  }

  private static void logExpiry() {
    log.atWarn()
        .log(
            "application killed: this node's lease was not renewed in time; if no server or network failed, raise --primary-lease");
  }

  private void failed(String how) {
    failed(how, "see its output, and make sure that it stays in the foreground");
  }

  private void failed(String how, String remedy) {

    Duration delay = policy.failed();
    String text =
        "the application %s (failure %d in a row); %s".formatted(how, policy.failures(), remedy);
    log.atWarn().addKeyValue("restartMillis", delay.toMillis()).log(text);
    warning = text;
    meters.failed();
    failures.incrementAndGet();
    nextStart = System.nanoTime() + delay.toNanos();
    warnUntil = System.nanoTime() + policy.absence().toNanos();
    if ((policy.shouldStepDown() || displaced || onTrial.getAsBoolean())
        && access.view().role() == WriterRole.PRIMARY) {
      steppingDown =
          access.stepDown("the application keeps failing", policy.absence()).toCompletableFuture();
    }
  }

  /** If no other node takes over, the application goes on being restarted here. */
  private boolean awaitsStepDown() {
    CompletableFuture<Void> attempt = steppingDown;
    if (attempt == null) {
      return false;
    }
    if (attempt.isDone()) {
      steppingDown = null;
      try {
        attempt.join();
        policy.steppedDown();
      } catch (CompletionException | CancellationException e) {
        log.atInfo()
            .addKeyValue("reason", Objects.requireNonNullElse(e.getCause(), e).getMessage())
            .log("no other node takes over the application");
      }
    }
    return true; // the next step reads the view that follows from the outcome
  }
}
