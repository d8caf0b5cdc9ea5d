package dev.marmot.node.control.cli;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the programs that a command waits for, such as rclone, from going on after a signal has
 * ended the command. Thread-safe.
 */
final class ChildProcesses {
  private static final int GRACE_SECONDS = 5;

  /** These stop their nodes themselves. */
  private static final List<String> WITH_NODES = List.of("demo", "bench");

  private volatile boolean ends;

  private ChildProcesses(boolean ends) {
    this.ends = ends;
  }

  static ChildProcesses endAtExit(String... args) {
    ChildProcesses children = new ChildProcesses(args.length > 0 && !WITH_NODES.contains(args[0]));
    Runtime.getRuntime().addShutdownHook(new Thread(children::end, "end-children"));
    return children;
  }

  /** A node stops its application and its uploads in an order of its own. */
  void leaveToNode() {
    ends = false;
  }

  private void end() {
    if (ends) {
      List<ProcessHandle> running = ProcessHandle.current().descendants().toList();
      running.forEach(ProcessHandle::destroy);
      CompletableFuture.allOf(
              ProcessHandle.current()
                  .children()
                  .map(ProcessHandle::onExit)
                  .toArray(CompletableFuture<?>[]::new))
          .completeOnTimeout(null, GRACE_SECONDS, TimeUnit.SECONDS)
          .join();
      running.forEach(ProcessHandle::destroyForcibly);
      ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly); // retries
    }
  }
}
