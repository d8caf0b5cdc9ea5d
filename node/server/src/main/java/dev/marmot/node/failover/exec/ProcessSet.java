package dev.marmot.node.failover.exec;

import java.util.List;
import java.util.function.Consumer;

/** All processes of one run, whatever their session, environment, parent or user. */
interface ProcessSet extends AutoCloseable {
  /** Between two looks at a pause. The processes need the CPU to come to a stand. */
  long PAUSE_POLL_NANOS = 50_000;

  /** Marmot's child. It has the input of the first process, and exits with that one's code. */
  Process child();

  /** The first process, which leads a session and a process group. */
  ProcessHandle leader();

  /** How the watchdog finds the processes. */
  String address();

  /** Those that live. Thread-safe. */
  List<Long> pids();

  /**
   * Returns when all threads stand still, or at the deadline. Not concurrently with {@link
   * #resume}.
   *
   * @param announce called before each step, with the processes that will need SIGCONT
   */
  void pause(long deadlineNanos, Consumer<List<Long>> announce);

  void resume();

  /** Call once the processes have been killed. */
  @Override
  void close();
}
