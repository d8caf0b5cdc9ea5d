package dev.marmot.node.control.bench;

import dev.marmot.node.control.local.LocalCluster;
import dev.marmot.node.control.local.LocalFolder;
import dev.marmot.node.control.local.LocalNode;
import dev.marmot.sqlite.control.sample.LoadTable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** The cluster that is measured, seen as applications see it. Immutable. */
record Rig(LocalCluster cluster, LocalFolder folder, BenchOptions options) {
  private static final Duration ARRIVES_WITHIN = Duration.ofMinutes(10);

  /** How often a reader looks: it must not take the processor from what is measured. */
  private static final long PAUSE_NANOS = 500_000;

  LoadTable open(int node) {
    return open(folder.database(node));
  }

  LoadTable open(Path file) {
    return LoadTable.open(file, options.rowBytes());
  }

  /** Waits until a node has a row of a writer, and returns the newest that it has then. */
  static long await(LoadTable table, int writer, long number) {
    long deadline = System.nanoTime() + ARRIVES_WITHIN.toNanos();
    long newest = table.newest(writer);
    while (newest < number) {
      if (System.nanoTime() > deadline) {
        throw new IllegalStateException(
            "cannot measure: row %d of node %d did not arrive within %d min; see the logs of the nodes"
                .formatted(number, writer, ARRIVES_WITHIN.toMinutes()));
      }
      LockSupport.parkNanos(PAUSE_NANOS);
      newest = table.newest(writer);
    }
    return newest;
  }

  /** The last of the nodes that the cluster started with. */
  LocalNode last() {
    return cluster.nodes().get(options.nodes() - 1);
  }

  /** Kills that node and starts it again; returns how long it took to be ready. */
  Duration restartLast() throws IOException, InterruptedException {
    last().kill();
    last().startAgain();
    return cluster.awaitReady(last());
  }

  void create(Path file) {
    LoadTable.create(file, options.tables(), options.databaseRows());
  }
}
