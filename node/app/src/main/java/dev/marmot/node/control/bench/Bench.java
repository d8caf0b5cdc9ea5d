package dev.marmot.node.control.bench;

import dev.marmot.node.control.local.AtEnd;
import dev.marmot.node.control.local.LocalCluster;
import dev.marmot.node.control.local.LocalFolder;
import dev.marmot.node.control.local.ProxiedCluster;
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
    LocalFolder second =
        new LocalFolder(folder.directory().resolve("primary"), folder.file(), false);
    Rig writers = new Rig(new LocalCluster(folder, progress, options.tls()), folder, options);
    Rig primary = new Rig(new LocalCluster(second, progress, options.tls()), second, options);
    ProxiedCluster proxied = new ProxiedCluster(primary.cluster());
    DirectoryCosts directory = new DirectoryCosts(folder, options, progress);
    AtEnd end =
        new AtEnd(
            () -> {
              directory.close();
              end(writers.cluster(), proxied, folder);
            });
    try {
      Optional<Steal> before = Steal.now();
      List<Measurement> found = new ArrayList<>(withWriters(writers));
      writers.cluster().close();
      found.addAll(withPrimary(primary, proxied));
      proxied.close();
      if (options.scenarios().contains(Scenario.DIRECTORY)) {
        announce(Scenario.DIRECTORY);
        found.addAll(directory.measure());
      }
      if (before.isPresent()) {
        found.add(stolen(before.get()));
      }
      return BenchReport.of(options, found);
    } finally {
      end.close();
    }
  }

  private List<Scenario> chosen(boolean needsPrimary) {
    return options.scenarios().stream()
        .filter(one -> one != Scenario.DIRECTORY && one.needsPrimary() == needsPrimary)
        .sorted()
        .toList();
  }

  private void create(Rig rig, int nodes) throws IOException {
    for (int node = 1; node <= nodes; node++) {
      rig.create(rig.folder().createNode(node));
    }
    progress.println("starting " + nodes + " nodes in " + rig.folder().directory());
  }

  private void announce(Scenario scenario) {
    int done =
        (int) options.scenarios().stream().filter(one -> one.compareTo(scenario) < 0).count();
    progress.printf(
        "[%s%s] measuring: %s%n",
        "#".repeat(done), ".".repeat(options.scenarios().size() - done), scenario);
  }

  private List<Measurement> withWriters(Rig rig) throws IOException, InterruptedException {
    if (chosen(false).isEmpty()) {
      return new ArrayList<>();
    }
    create(rig, options.nodes());
    double started =
        rig.cluster()
                .start(
                    options.nodes(),
                    options.program(),
                    node -> List.of("--shards=" + options.shards()))
                .toNanos()
            / 1e6;
    List<Measurement> found = new ArrayList<>();
    for (Scenario scenario : chosen(false)) {
      announce(scenario);
      found.addAll(measure(rig, scenario, started));
    }
    return found;
  }

  private List<Measurement> withPrimary(Rig rig, ProxiedCluster proxied)
      throws IOException, InterruptedException {
    if (chosen(true).isEmpty()) {
      return new ArrayList<>();
    }
    int nodes = Math.max(options.nodes(), Failovers.FEWEST_NODES);
    create(rig, nodes);
    proxied.start(
        nodes,
        options.program(),
        List.of("--shards=" + options.shards()),
        node -> new LoadPages(rig.open(node)));
    List<Measurement> found = new ArrayList<>();
    for (Scenario scenario : chosen(true)) {
      announce(scenario);
      found.addAll(
          scenario == Scenario.PROXY
              ? new ProxyCosts(rig, proxied).measure()
              : new Failovers(rig, proxied).measure());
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
      case HEADLINE -> Headline.measure(rig);
      case LARGE -> Large.measure(rig);
      case DELAY -> Delay.measure(rig);
      case BULK -> Loads.bulk(rig);
      case WRITERS -> Loads.writers(rig);
      case RESTART -> Processes.restart(rig);
      case CATCHUP -> Loads.catchUp(rig);
      case JOIN -> Processes.join(rig);
      case PROXY, FAILOVER, DIRECTORY ->
          throw new IllegalArgumentException(scenario + " needs a primary");
    };
  }

  private void end(LocalCluster cluster, ProxiedCluster proxied, LocalFolder folder) {
    cluster.close();
    proxied.close();
    try {
      folder.deleteIfTemporary();
    } catch (IOException e) {
      progress.println("cannot delete " + folder.directory() + ": " + e.getMessage());
    }
  }
}
