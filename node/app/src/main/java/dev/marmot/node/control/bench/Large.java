package dev.marmot.node.control.bench;

import dev.marmot.node.control.local.LocalNode;
import dev.marmot.sqlite.control.sample.IndexedTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * One large transaction into a table with four random indexes, until all nodes have it. Stateless.
 */
final class Large {
  private static final Duration ARRIVES_WITHIN = Duration.ofHours(1);
  private static final long POLL_MILLIS = 20;

  private Large() {}

  static List<Measurement> measure(Rig rig) throws IOException, InterruptedException {
    int rows = rig.options().largeRows();
    Path file = rig.folder().directory().resolve("large.db");
    double plain;
    try (IndexedTable table = IndexedTable.open(file)) {
      table.create();
      plain = millisToFill(table, rows);
    }
    Files.delete(file);
    try (IndexedTable origin = IndexedTable.open(rig.folder().database(1))) {
      origin.create();
      rig.cluster().barriers();
      List<Measurement> found = new ArrayList<>();
      found.add(
          Measurement.of(
              "large transaction on its origin",
              millisToFill(origin, rows),
              Unit.MILLISECONDS,
              plain));
      found.addAll(arrival(rig, origin.largestKey(), plain));
      return found;
    }
  }

  private static double millisToFill(IndexedTable table, int rows) {
    long begin = System.nanoTime();
    table.fill(rows);
    return (System.nanoTime() - begin) / 1e6;
  }

  private static List<Measurement> arrival(Rig rig, long last, double plain)
      throws IOException, InterruptedException {
    long begin = System.nanoTime();
    Set<Long> partial = new HashSet<>();
    double memory = 0;
    for (int node = 2; node <= rig.options().nodes(); node++) {
      try (IndexedTable table = IndexedTable.open(rig.folder().database(node))) {
        for (long key = table.largestKey(); key != last; key = table.largestKey()) {
          if (System.nanoTime() - begin > ARRIVES_WITHIN.toNanos()) {
            throw new IllegalStateException(
                "cannot measure: the large transaction did not arrive within an hour; see the logs of the nodes");
          }
          partial.add(key);
          for (LocalNode one : rig.cluster().nodes()) {
            memory = Math.max(memory, Processes.residentMebibytes(one).orElse(0));
          }
          Thread.sleep(POLL_MILLIS); // nobody tells when a file has the rows
        }
      }
    }
    partial.remove(0L);
    return List.of(
        Measurement.of(
            "  from its commit until all nodes have it",
            (System.nanoTime() - begin) / 1e6,
            Unit.MILLISECONDS,
            plain),
        Measurement.of("  a reader sees a part of it", partial.size(), Unit.TIMES),
        Measurement.of("  largest resident memory of a node", memory, Unit.MEBIBYTES));
  }
}
