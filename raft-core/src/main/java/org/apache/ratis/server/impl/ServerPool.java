package org.apache.ratis.server.impl;

import java.util.concurrent.ThreadPoolExecutor;
import org.apache.ratis.server.RaftServer;

/**
 * The pool on which Ratis (3.3.0) finishes each append and each heartbeat of a log. It costs a
 * thread for each log, and a change of threads for each message. In a package of Ratis, since no
 * setting does without it. Stateless.
 */
public final class ServerPool {
  private ServerPool() {}

  /**
   * From now on a heartbeat is answered by the thread that has read it, and an append by the one
   * that has synced it. All that Ratis does there takes the lock of the log for an instant, and
   * waits at most a second for it. May be called again and again.
   */
  public static void bypass(RaftServer.Division division) {
    ThreadPoolExecutor pool = (ThreadPoolExecutor) ((RaftServerImpl) division).getServerExecutor();
    if (!pool.isShutdown()) {
      pool.setRejectedExecutionHandler((task, closed) -> task.run());
      pool.shutdown();
    }
  }
}
