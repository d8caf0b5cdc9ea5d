package dev.marmot.node.control.bench;

import dev.marmot.node.control.local.LocalNode;
import dev.marmot.sqlite.control.sample.LoadTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Many rows at once, until every node has them. Stateless. */
final class Loads {
  static final List<Integer> SIZES = List.of(1, 10, 100, 1000, 10_000);
  static final int USUAL = 1000;

  /** Transactions in a load of small ones: it would take minutes otherwise. */
  static final int MOST_TRANSACTIONS = 5000;

  private static final int MOST_UNSYNCED = 30_000;

  private Loads() {}

  static List<Measurement> bulk(Rig rig) throws IOException {
    List<Measurement> found = new ArrayList<>();
    for (int size : SIZES) {
      int rows = Math.min(rig.options().rows(), size * MOST_TRANSACTIONS);
      found.add(
          Measurement.of(
              "load in transactions of " + size,
              perSecond(rows, load(rig, List.of(1), size, rows)),
              Unit.ROWS_A_SECOND,
              perSecond(rows, plain(rig, size, rows))));
    }
    found.add(unsynced(rig));
    return found;
  }

  /** Single commits that do not wait for the disk; without Marmot, into one file. */
  private static Measurement unsynced(Rig rig) throws IOException {
    Path plain = rig.folder().directory().resolve("unsynced.db");
    rig.create(plain);
    double without = unsynced(rig, List.of(plain));
    Files.delete(plain);
    List<Path> files =
        rig.cluster().nodes().stream().map(node -> rig.folder().database(node.id())).toList();
    return Measurement.of(
        "single commits with synchronous=NORMAL",
        unsynced(rig, files),
        Unit.ROWS_A_SECOND,
        without);
  }

  private static double unsynced(Rig rig, List<Path> files) {
    int rows = Math.min(rig.options().rows(), MOST_UNSYNCED);
    try (LoadTable origin = rig.open(files.get(0))) {
      origin.stopSyncing();
      long begin = System.nanoTime();
      long last = write(origin, 1, 1, rows);
      for (Path file : files) {
        try (LoadTable table = rig.open(file)) {
          var unused = Rig.await(table, 1, last);
        }
      }
      return perSecond(rows, System.nanoTime() - begin);
    }
  }

  static List<Measurement> writers(Rig rig) throws IOException {
    int nodes = rig.options().nodes();
    int rows = rig.options().rows() / nodes;
    List<Integer> all = IntStream.rangeClosed(1, nodes).boxed().toList();
    return List.of(
        Measurement.of(
            "load from all nodes at once",
            perSecond(rows * nodes, load(rig, all, USUAL, rows)),
            Unit.ROWS_A_SECOND,
            perSecond(rows * nodes, plain(rig, USUAL, rows * nodes))));
  }

  /** One node is away meanwhile. */
  static List<Measurement> catchUp(Rig rig) throws IOException, InterruptedException {
    LocalNode away = rig.cluster().nodes().get(rig.options().nodes() - 1);
    away.kill();
    int rows = rig.options().rows();
    try (LoadTable origin = rig.open(1)) {
      long last = write(origin, 1, USUAL, rows);
      long begin = System.nanoTime();
      away.startAgain();
      try (LoadTable table = rig.open(away.id())) {
        var unused = Rig.await(table, 1, last);
      }
      double took = (System.nanoTime() - begin) / 1e6;
      var unused = rig.cluster().awaitReady(away);
      return List.of(
          Measurement.of("a node that missed " + rows + " rows has them", took, Unit.MILLISECONDS));
    }
  }

  static double perSecond(int rows, long nanos) {
    return rows / (nanos / (double) TimeUnit.SECONDS.toNanos(1));
  }

  /** How long it takes until all nodes have what some of them write. */
  private static long load(Rig rig, List<Integer> writers, int size, int rows) {
    long begin = System.nanoTime();
    List<Together.Job<Long>> jobs = new ArrayList<>();
    for (int writer : writers) {
      jobs.add(
          () -> {
            try (LoadTable table = rig.open(writer)) {
              return write(table, writer, size, rows);
            }
          });
    }
    List<Long> last = Together.run(jobs);
    for (LocalNode node : rig.cluster().nodes()) {
      try (LoadTable table = rig.open(node.id())) {
        for (int i = 0; i < last.size(); i++) {
          var unused = Rig.await(table, writers.get(i), last.get(i));
        }
      }
    }
    return System.nanoTime() - begin;
  }

  static long write(LoadTable table, int writer, int size, int rows) {
    long first = table.newest(writer) + 1;
    for (int done = 0; done < rows; done += size) {
      table.insert(writer, first + done, Math.min(size, rows - done));
    }
    return first + rows - 1;
  }

  /** The same rows, written into as many files by as many applications at once, without Marmot. */
  private static long plain(Rig rig, int size, int rows) throws IOException {
    List<Path> files = new ArrayList<>();
    for (int i = 1; i <= rig.options().nodes(); i++) {
      Path file = rig.folder().directory().resolve("plain" + i + ".db");
      rig.create(file);
      files.add(file);
    }
    long begin = System.nanoTime();
    List<Together.Job<Long>> jobs = new ArrayList<>();
    for (Path file : files) {
      jobs.add(
          () -> {
            try (LoadTable table = rig.open(file)) {
              return write(table, 1, size, rows);
            }
          });
    }
    var unused = Together.run(jobs);
    long took = System.nanoTime() - begin;
    for (Path file : files) {
      Files.delete(file);
    }
    return took;
  }
}
