package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.Side;
import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ChangeSetId;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.order.ProtocolRules.Rule;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;

/**
 * Prints what the rules of the conflict log cost per row where there is no conflict, in processor
 * time: the same change sets are applied to two files in turns, on one without them. Run by hand.
 */
public final class ConflictCost {
  private static final int ROWS = 10_000;
  private static final int ROUNDS = 31;
  private static final CaptureLimits LIMITS = new CaptureLimits(ROWS, Long.MAX_VALUE);
  private static final ProtocolRules WITHOUT =
      new ProtocolRules(
          ProtocolRules.ALL.windowKeys(),
          ProtocolRules.ALL.pieceBytes(),
          ProtocolRules.ALL.chunkBytes(),
          EnumSet.of(
              Rule.CONFLICTS_EVERYWHERE, Rule.HIDDEN_IS_REMEMBERED, Rule.HIDDEN_IS_DISPLACED));

  private ConflictCost() {}

  public static void main(String[] args) throws Exception {
    cost("no unique column", "CREATE TABLE t(id INTEGER PRIMARY KEY, a TEXT, b TEXT, c INTEGER)");
    cost("one", "CREATE TABLE t(id INTEGER PRIMARY KEY, a TEXT, b TEXT UNIQUE, c INTEGER)");
  }

  private static void cost(String name, String schema) throws Exception {
    Path directory = Files.createTempDirectory("cost");
    try (Side origin = Side.open(directory, 1, schema);
        Side with = Side.open(directory, 2, schema);
        Side without = Side.open(directory, 3, schema)) {
      List<Double> all = new ArrayList<>();
      List<Double> fewer = new ArrayList<>();
      WriterWindow first = new WriterWindow(WITHOUT.windowKeys(), List.of(), 0);
      WriterWindow second = new WriterWindow(WITHOUT.windowKeys(), List.of(), 0);
      long from = 0;
      for (int round = 0; round < ROUNDS; round++) {
        origin.run(
            round % 2 == 0
                ? "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<%1$d) INSERT INTO t SELECT i+%2$d, hex(randomblob(50)), i+%2$d, i FROM n"
                    .formatted(ROWS, round * ROWS)
                : "UPDATE t SET a=hex(randomblob(50)) WHERE id>" + (round - 1) * ROWS);
        CapturedChanges changes = origin.store.capture(from, LIMITS).orElseThrow();
        from = changes.maxSeq();
        ChangeSet set =
            new ChangeSet(
                new ChangeSetId(1, 1, round + 1),
                changes.maxSeq(),
                changes.newest(),
                changes.file(),
                round - 1,
                changes.rows());
        if (round % 4 < 2) {
          all.add(apply(with, set, first, ProtocolRules.ALL));
          fewer.add(apply(without, set, second, WITHOUT));
        } else {
          fewer.add(apply(without, set, second, WITHOUT));
          all.add(apply(with, set, first, ProtocolRules.ALL));
        }
      }
      System.out.printf(
          Locale.ROOT,
          "%s: apply %.2f us/row, without the rules of the conflict log %.2f us/row%n",
          name,
          median(all),
          median(fewer));
    }
  }

  private static double apply(Side side, ChangeSet set, WriterWindow window, ProtocolRules rules) {
    long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
    long position = side.store.state().position() + 1;
    try (ApplyTransaction tx = side.store.begin()) {
      RowRules rowRules = new RowRules(tx, window, 9, 0, rules);
      rowRules.apply(set, position, 0);
      tx.last(1, new LastApplied(1, set.id().number(), set.maxSeq(), set.newest(), set.file()));
      window.trim(position);
      rowRules.finish();
      tx.position(1, position);
      tx.commit();
    }
    return (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start) / 1000.0 / ROWS;
  }

  private static double median(List<Double> times) {
    List<Double> warm = new ArrayList<>(times.subList(times.size() / 4, times.size()));
    Collections.sort(warm);
    return warm.get(warm.size() / 2);
  }
}
