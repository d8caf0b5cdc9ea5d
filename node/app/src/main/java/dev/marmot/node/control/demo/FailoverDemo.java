package dev.marmot.node.control.demo;

import dev.marmot.node.control.local.AtEnd;
import dev.marmot.node.control.local.LocalCluster;
import dev.marmot.node.control.local.LocalFolder;
import dev.marmot.node.control.local.LocalNode;
import dev.marmot.node.control.local.ProxiedCluster;
import dev.marmot.node.control.local.SampleApplication;
import dev.marmot.node.control.local.SampleClient;
import dev.marmot.sqlite.control.sample.SampleShop;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A client orders through the proxies while the primary is killed. Confined to the main thread. */
final class FailoverDemo {
  private static final int ORDERS = 100;
  private static final String PATH = "/orders/";
  private static final List<Integer> PRODUCTS = List.of(1, 2, 3);
  private static final Duration WITHIN = Duration.ofSeconds(60);

  private final DemoOptions options;
  private final LocalFolder folder;
  private final LocalCluster cluster;
  private final ProxiedCluster proxied;
  private final PrintWriter out;
  private final List<String> acknowledged = new ArrayList<>();
  private int placed;
  private int unknown;

  /** POST places an order, and GET counts its items. */
  private record ShopPages(SampleShop shop) implements SampleApplication.Pages {
    @Override
    public String answer(String method, String path, long bodyBytes) {
      String number = path.substring(path.lastIndexOf('/') + 1);
      if (method.equals("POST")) {
        shop.placeOrder(number, 1, PRODUCTS);
      }
      return "order " + number + " has " + shop.itemsOf(number) + " items\n";
    }

    @Override
    public void close() {
      shop.close();
    }
  }

  FailoverDemo(
      DemoOptions options,
      LocalFolder folder,
      LocalCluster cluster,
      ProxiedCluster proxied,
      PrintWriter out) {
    this.options = options;
    this.folder = folder;
    this.cluster = cluster;
    this.proxied = proxied;
    this.out = out;
  }

  /** Returns whether all files are equal and hold every acknowledged order. */
  boolean show(AtEnd end) throws IOException, InterruptedException {
    proxied.start(
        Demo.NODES,
        options.nodeCommand(),
        List.of(),
        node -> new ShopPages(SampleShop.open(folder.database(node))));
    LocalNode primary = proxied.awaitPrimary();
    out.printf(
        "%nn%d is the primary. A client places orders through all three proxies in turn.%n",
        primary.id());
    order(ORDERS);
    out.printf("  %d orders acknowledged%n", acknowledged.size());

    out.printf("kill -9 n%d, while the client continues.%n", primary.id());
    CompletableFuture<Boolean> killed =
        CompletableFuture.supplyAsync(() -> primary.process().toHandle().destroyForcibly());
    Duration pause = order(2 * ORDERS);
    var unused = killed.join();
    primary.kill();
    out.printf(
        "  %d orders acknowledged, %d with unknown outcome; the longest pause was %d ms%n",
        acknowledged.size(), unknown, pause.toMillis());

    primary.startAgain();
    var unusedTime = cluster.awaitReady(primary);
    out.printf(
        "n%d has restarted, and n%d is the primary.%n%n",
        primary.id(), proxied.awaitPrimary().id());
    cluster.barriers();
    boolean sound = check();
    if (!options.once()) {
      hints();
      end.await();
    }
    return sound;
  }

  /** Orders until so many are acknowledged; returns the longest time between two of them. */
  private Duration order(int total) {
    long last = System.nanoTime();
    long longest = 0;
    while (acknowledged.size() < total) {
      if (place(Integer.toString(++placed), placed % Demo.NODES + 1)) {
        long now = System.nanoTime();
        longest = Math.max(longest, now - last);
        last = now;
      } else if (System.nanoTime() - last > WITHIN.toNanos()) {
        throw new IllegalStateException(
            "cannot place an order within %d s; see %s"
                .formatted(WITHIN.toSeconds(), folder.log(1)));
      }
    }
    return Duration.ofNanos(longest);
  }

  private boolean place(String number, int node) {
    try (SampleClient client = new SampleClient(proxied.proxy(node))) {
      if (client.call("POST", PATH + number).isOk()) {
        return acknowledged.add(number);
      }
      unknown++;
    } catch (IOException e) {
      unknown += e instanceof ConnectException ? 0 : 1; // a load balancer would skip that node, too
    }
    return false;
  }

  private boolean check() {
    out.println("Acknowledged orders in each file, read with plain SQL:");
    boolean complete = true;
    for (int node = 1; node <= Demo.NODES; node++) {
      try (SampleShop shop = SampleShop.open(folder.database(node))) {
        long found =
            acknowledged.stream().filter(number -> shop.itemsOf(number) == PRODUCTS.size()).count();
        out.printf("  n%d  %d of %d%n", node, found, acknowledged.size());
        complete &= found == acknowledged.size();
      }
    }
    out.println(complete ? "No acknowledged write was lost." : "ACKNOWLEDGED WRITES WERE LOST.");
    try (DemoWriters files = new DemoWriters(folder, out)) {
      return files.compare() && complete;
    }
  }

  private void hints() {
    out.printf("%nTry by hand, in another terminal:%n");
    out.println("  curl -i -X POST http://" + proxied.proxy(1) + PATH + "mine");
    out.println("  curl http://" + proxied.proxy(2) + PATH + "mine");
    out.println("  " + options.launcher() + " primary move 3 --pane " + proxied.node(1).pane());
    out.println("The logs are in " + folder.log(1) + " and so on. Ctrl-C stops the demo.");
  }
}
