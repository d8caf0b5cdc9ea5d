package dev.marmot.node.bench;

import dev.marmot.node.local.AtEnd;
import dev.marmot.node.local.LocalCluster;
import dev.marmot.node.local.LocalFolder;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Measures a cluster that it starts, and removes afterwards. Confined to the main thread. */
public final class Bench {
  private final BenchOptions options;
  private final PrintWriter progress;

  /**
   * @param progress told what is measured now
   */
  public Bench(BenchOptions options, PrintWriter progress) {
    this.options = options;
    this.progress = progress;
  }

  public BenchReport run() throws IOException, InterruptedException {
    LocalFolder folder = LocalFolder.create(options.directory(), "bench.db");
    LocalCluster cluster = new LocalCluster(folder, progress, options.tls());
    AtEnd end = new AtEnd(() -> end(cluster, folder));
    try {
      return BenchReport.of(options, measure(new Rig(cluster, folder, options)));
    } finally {
      end.close();
    }
  }

  private List<Measurement> measure(Rig rig) throws IOException, InterruptedException {
    for (int node = 1; node <= options.nodes(); node++) {
      rig.create(rig.folder().createNode(node));
    }
    Optional<Steal> before = Steal.now();
    progress.println("starting " + options.nodes() + " nodes in " + rig.folder().directory());
    double started =
        rig.cluster()
                .start(options.nodes(), options.program(), List.of("--shards=" + options.shards()))
                .toNanos()
            / 1e6;
    List<Measurement> found = new ArrayList<>();
    int done = 0;
    for (Scenario scenario : Scenario.values()) {
      if (options.scenarios().contains(scenario)) {
        progress.printf(
            "[%s%s] measuring: %s%n",
            "#".repeat(done), ".".repeat(options.scenarios().size() - done), scenario);
        done++;
        found.addAll(measure(rig, scenario, started));
      }
    }
    if (before.isPresent()) {
      found.add(stolen(before.get()));
    }
    return found;
  }

  private Measurement stolen(Steal before) throws IOException {
    Measurement stolen = Steal.now().orElseThrow().since(before);
    if (stolen.value() >= Steal.NOISY) {
      progress.printf(
          "this virtual machine was not quiet: its host gave %.0f %% of a core to others;"
              + " measure again later%n",
          stolen.value());
    }
    return stolen;
  }

  private List<Measurement> measure(Rig rig, Scenario scenario, double started)
      throws IOException, InterruptedException {
    return switch (scenario) {
      case START ->
          List.of(
              Measurement.of(
                  "first start until all are ready",
                  started,
                  Unit.MILLISECONDS,
                  Processes.emptyMillis(options)));
      case HOOKS -> TriggerCosts.measure(rig);
      case IDLE -> Processes.idle(rig);
      case DELAY -> Delay.measure(rig);
      case BULK -> Loads.bulk(rig);
      case WRITERS -> Loads.writers(rig);
      case RESTART -> Processes.restart(rig);
      case CATCHUP -> Loads.catchUp(rig);
      case JOIN -> Processes.join(rig);
    };
  }

  private void end(LocalCluster cluster, LocalFolder folder) {
    cluster.close();
    try {
      folder.deleteIfTemporary();
    } catch (IOException e) {
      progress.println("cannot delete " + folder.directory() + ": " + e.getMessage());
    }
  }
}
