package dev.marmot.node.control.demo;

import dev.marmot.node.control.local.AtEnd;
import dev.marmot.node.control.local.LocalCluster;
import dev.marmot.node.control.local.LocalFolder;
import dev.marmot.node.control.local.ProxiedCluster;
import dev.marmot.sqlite.control.sample.SampleShop;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;

/** The whole demonstration, from empty directory to clean-up. Confined to the main thread. */
public final class Demo {
  static final int NODES = 3;
  static final String FILE = "shop.db";

  private final DemoOptions options;
  private final PrintWriter out;

  public Demo(DemoOptions options, PrintWriter out) {
    this.options = options;
    this.out = out;
  }

  /**
   * Shows it.
   *
   * @return whether the files were equal at the end, and held every acknowledged write
   * @throws IllegalStateException when a node did not become ready, with the end of its log
   */
  public boolean run() throws IOException, InterruptedException {
    LocalFolder folder = LocalFolder.create(options.directory(), FILE);
    LocalCluster cluster = new LocalCluster(folder, out, options.tls());
    ProxiedCluster proxied = new ProxiedCluster(cluster);
    try (AtEnd end = new AtEnd(() -> end(proxied, folder))) {
      out.println("Three nodes in " + folder.directory() + ", each with its own copy of a shop:");
      for (int node = 1; node <= NODES; node++) {
        SampleShop.create(folder.createNode(node));
        out.println("  n" + node + "  " + folder.database(node));
      }
      return options.failover()
          ? new FailoverDemo(options, folder, cluster, proxied, out).show(end)
          : show(folder, cluster, end);
    }
  }

  private boolean show(LocalFolder folder, LocalCluster cluster, AtEnd end)
      throws IOException, InterruptedException {
    Duration ready = cluster.start(NODES, options.nodeCommand(), node -> List.of());
    out.println("All ready after " + ready.toMillis() + " ms.");
    out.println(
        "Between them: " + cluster.nodes().get(0).client().status().getPeerSecurity() + ".");
    out.println();
    out.println(
        "Each order is written with plain SQL into one node's file, and read from the others:");
    try (DemoWriters writers = new DemoWriters(folder, out)) {
      writers.placeOrders();
      cluster.barriers();
      boolean equal = writers.compare();
      if (!options.once()) {
        hints(folder, cluster);
        end.await();
      }
      return equal;
    }
  }

  private void hints(LocalFolder folder, LocalCluster cluster) {
    out.println();
    out.println("Try by hand, in another terminal:");
    out.println(
        "  sqlite3 "
            + folder.database(1)
            + " \"insert into products values(null, 'SKU-NEW', 'Mine', 9.5, 3)\"");
    out.println(
        "  sqlite3 " + folder.database(2) + " \"select * from products where sku = 'SKU-NEW'\"");
    cluster
        .panes()
        .forEach(pane -> out.println("  " + options.launcher() + " status --pane " + pane));
    out.println("The logs are in " + folder.log(1) + " and so on. Ctrl-C stops the demo.");
  }

  private void end(ProxiedCluster cluster, LocalFolder folder) {
    cluster.close();
    try {
      folder.deleteIfTemporary();
      out.println(
          folder.temporary()
              ? "Stopped and removed."
              : "Stopped; " + folder.directory() + " stays.");
    } catch (IOException e) {
      out.println("cannot delete " + folder.directory() + ": " + e.getMessage());
    }
  }
}
