package dev.marmot.node.bench;

import dev.marmot.node.local.LocalNode;
import dev.marmot.sqlite.sample.LoadTable;
import java.io.IOException;
import java.io.Writer;
import java.time.Duration;

/** Applications that write their own files, with {@code synchronous=NORMAL}. Immutable. */
record MarmotContender(Rig rig) implements Contender {
  @Override
  public Writer writer(int node) {
    LoadTable table = rig.open(node);
    table.stopSyncing();
    return new Writer() {
      @Override
      public void insert(long first, int rows) {
        table.insert(node, first, rows);
      }

      @Override
      public void close() {
        table.close();
      }
    };
  }

  @Override
  public LoadTable reader(int node) {
    return rig.open(node);
  }

  @Override
  public long pid(int node) {
    return rig.cluster().nodes().get(node - 1).process().pid();
  }

  @Override
  public Duration restart(int node) throws IOException, InterruptedException {
    LocalNode victim = rig.cluster().nodes().get(node - 1);
    victim.kill();
    victim.startAgain();
    return rig.cluster().awaitReady(victim);
  }
}
