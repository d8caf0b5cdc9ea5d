package dev.marmot.node.control.bench;

import dev.marmot.node.control.local.LocalCluster;
import dev.marmot.node.control.local.LocalFolder;
import dev.marmot.node.control.local.LocalNode;
import dev.marmot.node.control.local.ProxiedCluster;
import dev.marmot.proto.v1.PositionRequest;
import dev.marmot.proto.v1.PrimaryReply;
import dev.marmot.sqlite.control.sample.LoadTable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.DoubleSupplier;

/**
 * What {@code --data-dir} costs, beside a plain file and beside {@code --db-path}. This process
 * writes in place of the application, and confirms as the proxy does. Confined to the main thread;
 * may be closed by another.
 */
final class DirectoryCosts implements AutoCloseable {
  private static final int NODES = 3;
  private static final int TURNS = 9;
  private static final int WRITES = 200;
  private static final int DATABASES = 200;
  private static final int FAILOVERS = 3;
  private static final int KIB = 1024;
  private static final Duration LIMIT = Duration.ofMinutes(10);
  private static final Duration SETTLED = Duration.ofSeconds(15);
  private final BenchOptions options;
  private final Rig files;
  private final Rig rows;

  DirectoryCosts(LocalFolder folder, BenchOptions options, PrintWriter progress) {
    this.options = options;
    LocalFolder ofFiles =
        new LocalFolder(folder.directory().resolve("data-dir"), "data/bench.db", false);
    LocalFolder ofRows = new LocalFolder(folder.directory().resolve("db-path"), "bench.db", false);
    this.files = new Rig(new LocalCluster(ofFiles, progress, options.tls()), ofFiles, options);
    this.rows = new Rig(new LocalCluster(ofRows, progress, options.tls()), ofRows, options);
  }

  private Path root(int node) {
    return files.folder().nodeDirectory(node).resolve("data");
  }

  List<Measurement> measure() throws IOException, InterruptedException {
    for (int node = 1; node <= NODES; node++) {
      Files.createDirectories(root(node));
      rows.create(rows.folder().createNode(node));
    }
    files.create(files.folder().database(1));
    String shards = "--shards=" + options.shards();
    var unused =
        files
            .cluster()
            .start(
                NODES,
                options.program(),
                node -> List.of(shards, "--data-dir=" + root(node), "--exec=exec sleep infinity"));
    unused =
        rows.cluster()
            .start(NODES, options.program(), node -> List.of(shards, "--writers=primary"));
    List<Measurement> found = new ArrayList<>(besideRows());
    rows.cluster().close();
    found.addAll(besidePlainFile());
    List<Measurement> few = footprint();
    addFiles();
    List<Measurement> many = footprint();
    for (int i = 0; i < many.size(); i++) {
      Measurement one = many.get(i);
      found.add(
          Measurement.of(
              "%d databases, %,d files, beside one: %s"
                  .formatted(DATABASES, options.rows(), one.what()),
              one.value(),
              one.unit(),
              few.get(i).value()));
    }
    found.addAll(upload());
    return found;
  }

  private static LocalNode primary(Rig rig) {
    return new ProxiedCluster(rig.cluster()).awaitPrimary();
  }

  /** The medians of two figures that are measured in turns. */
  private static Measurement compare(
      String what, Unit unit, DoubleSupplier value, DoubleSupplier baseline) {
    double[] values = new double[TURNS];
    double[] baselines = new double[TURNS];
    for (int turn = 0; turn < TURNS; turn++) {
      values[turn] = value.getAsDouble();
      baselines[turn] = baseline.getAsDouble();
    }
    return new Measurement(
        what,
        BenchReport.middle(Arrays.stream(values)).orElseThrow(),
        unit,
        BenchReport.middle(Arrays.stream(baselines)));
  }

  private List<Measurement> besideRows() {
    LocalNode ofFiles = primary(files);
    LocalNode ofRows = primary(rows);
    try (LoadTable paged = open(files, ofFiles);
        LoadTable triggered = open(rows, ofRows)) {
      return List.of(
          compare(
              "durable write, p50, beside --db-path",
              Unit.MILLISECONDS,
              () -> durableMillis(ofFiles, paged, WRITES),
              () -> durableMillis(ofRows, triggered, WRITES)),
          compare(
              "bulk inserts on all nodes, beside --db-path",
              Unit.ROWS_A_SECOND,
              () -> bulk(files, paged),
              () -> bulk(rows, triggered)));
    }
  }

  private static LoadTable open(Rig rig, LocalNode node) {
    LoadTable table = rig.open(node.id());
    table.stopSyncing();
    return table;
  }

  private static double durableMillis(LocalNode primary, LoadTable table, int writes) {
    long[] nanos = new long[writes];
    long first = table.newest(1) + 1;
    for (int i = 0; i < writes; i++) {
      long begin = System.nanoTime();
      table.insert(1, first + i, 1);
      var unused =
          primary.client().ask(stub -> stub.position(PositionRequest.getDefaultInstance()));
      nanos[i] = System.nanoTime() - begin;
    }
    return Delay.percentile(nanos, 0.5) / 1e6;
  }

  private double bulk(Rig rig, LoadTable table) {
    long begin = System.nanoTime();
    var unused = Loads.write(table, 1, Loads.USUAL, options.rows());
    awaitCopies(rig);
    return Loads.perSecond(options.rows(), System.nanoTime() - begin);
  }

  private static void awaitCopies(Rig rig) {
    for (LocalNode node : rig.cluster().nodes()) {
      var unused = node.client().barrier(LIMIT);
    }
  }

  private List<Measurement> besidePlainFile() throws IOException {
    Path file =
        Files.copy(
            files.folder().database(primary(files).id()),
            files.folder().directory().resolve("plain.db"));
    try (LoadTable replicated = files.open(primary(files).id());
        LoadTable plain = files.open(file)) {
      Measurement synced = compareCpu("synced commit", replicated, plain, 1, 1_000);
      replicated.stopSyncing();
      plain.stopSyncing();
      return List.of(
          synced,
          compareCpu("commit", replicated, plain, 1, 10_000),
          compareCpu("commit", replicated, plain, Loads.USUAL, 100));
    }
  }

  private Measurement compareCpu(
      String what, LoadTable replicated, LoadTable plain, int size, int commits) {
    return compare(
        "application's %s of %,d, beside a plain file".formatted(what, size),
        Unit.MICROSECONDS,
        () -> cpuMicros(replicated, size, commits),
        () -> cpuMicros(plain, size, commits));
  }

  /** Includes the time in the kernel, which queues the file events. */
  private double cpuMicros(LoadTable table, int size, int commits) {
    awaitCopies(files);
    long begin = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    var unused = Loads.write(table, 1, size, size * commits);
    return (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - begin) / 1e3 / commits;
  }

  private List<Measurement> footprint() throws IOException, InterruptedException {
    LocalNode primary = primary(files);
    List<Measurement> found = new ArrayList<>();
    try (LoadTable table = open(files, primary)) {
      found.add(
          Measurement.of(
              "durable write, p50",
              durableMillis(primary, table, TURNS * WRITES),
              Unit.MILLISECONDS));
    }
    Thread.sleep(SETTLED.toMillis()); // threads without work end
    found.add(
        Measurement.of(
            "idle memory", Processes.residentMebibytes(primary).orElseThrow(), Unit.MEBIBYTES));
    found.add(
        Measurement.of("idle threads", Processes.statusNumber(primary, "Threads"), Unit.THREADS));
    long[] nanos = new long[FAILOVERS];
    for (int i = 0; i < FAILOVERS; i++) {
      nanos[i] = failover(primary(files));
    }
    found.add(
        Measurement.of("failover, p50", Delay.percentile(nanos, 0.5) / 1e6, Unit.MILLISECONDS));
    return found;
  }

  private long failover(LocalNode victim) throws IOException, InterruptedException {
    long begin = System.nanoTime();
    victim.kill();
    while (files.cluster().nodes().stream()
        .noneMatch(node -> node.id() != victim.id() && serves(node))) {
      if (System.nanoTime() - begin > LIMIT.toNanos()) {
        throw new IllegalStateException("cannot measure: no node has taken over; see their logs");
      }
      LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
    }
    long took = System.nanoTime() - begin;
    victim.startAgain();
    var unused = files.cluster().awaitReady(victim);
    return took;
  }

  private static boolean serves(LocalNode node) {
    PrimaryReply view = node.client().status().getPrimary();
    return view.getPrimary() == node.id() && view.getServing();
  }

  private void addFiles() throws IOException {
    Path root = root(primary(files).id());
    for (int i = 1; i < DATABASES; i++) {
      LoadTable.create(root.resolve(i + ".db"), 1, 0);
    }
    for (int i = 0; i < options.rows(); i++) {
      Files.writeString(
          Files.createDirectories(root.resolve("d" + i / 500)).resolve("f" + i), "file " + i);
    }
    awaitCopies(files);
  }

  private List<Measurement> upload() throws IOException {
    byte[] mebibyte = new byte[KIB * KIB];
    SplittableRandom chance = new SplittableRandom(1);
    long begin = System.nanoTime();
    try (OutputStream out = Files.newOutputStream(root(primary(files).id()).resolve("upload"))) {
      for (int i = 0; i < KIB; i++) {
        chance.nextBytes(mebibyte);
        out.write(mebibyte);
      }
    }
    awaitCopies(files);
    double seconds = (System.nanoTime() - begin) / 1e9;
    double peak = 0;
    for (LocalNode node : files.cluster().nodes()) {
      peak = Math.max(peak, Processes.statusNumber(node, "VmHWM") / KIB);
    }
    return List.of(
        Measurement.of(
            "1 GiB file, until all nodes have it", KIB / seconds, Unit.MEBIBYTES_A_SECOND),
        Measurement.of("  peak resident memory of any node", peak, Unit.MEBIBYTES));
  }

  @Override
  public void close() {
    files.cluster().close();
    rows.cluster().close();
  }
}
