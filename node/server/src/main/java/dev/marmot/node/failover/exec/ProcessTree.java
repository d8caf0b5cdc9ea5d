package dev.marmot.node.failover.exec;

import dev.marmot.libc.CFunction;
import dev.marmot.node.exec.Subreaper;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The descendants of a {@link Subreaper}, paused with SIGSTOP.
 *
 * <p>A parent stands still before its children are stopped, and continues after them. So wait(2)
 * never reports a stopped child to it, on which shells and php-fpm would act.
 */
final class ProcessTree implements ProcessSet {
  private static final Logger log = LoggerFactory.getLogger(ProcessTree.class);
  private static final long START_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final int SIGCONT = 18;
  private static final int SIGSTOP = 19;

  private final Process reaper;
  private final ProcessHandle leader;
  private final Deque<Long> stopped = new ArrayDeque<>();

  private ProcessTree(Process reaper, ProcessHandle leader) {
    this.reaper = reaper;
    this.leader = leader;
  }

  static ProcessSet start(Supplier<ProcessBuilder> gate) throws IOException, InterruptedException {
    try {
      return awaitLeader(Subreaper.start(Subreaper.launcher(), gate.get()));
    } catch (IOException e) {
      log.atWarn()
          .addKeyValue("reason", e.getMessage())
          .log(
              "cannot use a cgroup or a subreaper, so daemons that the application starts may outlive it; delegate a cgroup to Marmot");
      return awaitLeader(Subreaper.start(List.of(), gate.get()));
    }
  }

  private static ProcessTree awaitLeader(Process reaper) throws IOException, InterruptedException {
    CFunction.KILL.call(reaper.pid(), 0); // links the call, which would make the first pause slow
    long end = System.nanoTime() + START_NANOS;
    // Nothing announces the gate, so look for it until the shell exits.
    while (!reaper.waitFor(5, TimeUnit.MILLISECONDS) && System.nanoTime() - end < 0) {
      Optional<ProcessHandle> leader =
          ProcessTable.handles(ProcessTable.children(reaper.pid())).stream()
              .filter(child -> ProcessTable.livesInGroup(child.pid(), child.pid()))
              .findFirst();
      if (leader.isPresent()) {
        return new ProcessTree(reaper, leader.get());
      }
    }
    reaper.destroyForcibly();
    throw new IOException("its parent process did not start");
  }

  @Override
  public Process child() {
    return reaper;
  }

  @Override
  public ProcessHandle leader() {
    return leader;
  }

  @Override
  public String address() {
    return Long.toString(reaper.pid());
  }

  @Override
  public List<Long> pids() {
    List<Long> found = new ArrayList<>(roots());
    for (int i = 0; i < found.size(); i++) {
      found.addAll(ProcessTable.children(found.get(i)));
    }
    return found.stream().filter(ProcessTable::lives).toList();
  }

  /** The first process, then the orphans. */
  private List<Long> roots() {
    return reaper.isAlive() ? ProcessTable.children(reaper.pid()) : List.of();
  }

  @Override
  public void pause(long deadlineNanos, Consumer<List<Long>> announce) {
    Set<Long> seen = new HashSet<>();
    // A process that exits meanwhile leaves new roots. They come last, because Linux sends SIGHUP
    // to a process group that is orphaned while one of its members is stopped.
    while (System.nanoTime() - deadlineNanos < 0) {
      List<Long> level = roots().stream().filter(pid -> !seen.contains(pid)).limit(1).toList();
      if (level.isEmpty()) {
        return;
      }
      while (!level.isEmpty()) {
        seen.addAll(level);
        stop(level, deadlineNanos, announce);
        level = level.stream().flatMap(pid -> ProcessTable.children(pid).stream()).toList();
      }
    }
  }

  /** Leaves out what the application has stopped itself, which must stay stopped. */
  private void stop(List<Long> pids, long deadlineNanos, Consumer<List<Long>> announce) {
    List<Long> running = new ArrayList<>(pids);
    running.removeIf(ProcessTable::standsStill);
    announce.accept(running);
    running.removeIf(pid -> CFunction.KILL.call(pid, SIGSTOP) != 0);
    running.forEach(stopped::push);
    for (long pid : running) {
      while (!ProcessTable.standsStill(pid) && System.nanoTime() - deadlineNanos < 0) {
        LockSupport.parkNanos(PAUSE_POLL_NANOS);
      }
    }
  }

  @Override
  public void resume() {
    stopped.forEach(pid -> CFunction.KILL.call(pid, SIGCONT));
    stopped.clear();
  }

  @Override
  public void close() {
    reaper.destroyForcibly();
  }
}
