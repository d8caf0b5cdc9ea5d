package dev.marmot.node.control.bench;

import dev.marmot.sqlite.control.sample.LoadTable;
import dev.marmot.sqlite.control.sample.ManyTables;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.keys.KeyOwner;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.file.settings.SharedOptions;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.ToDoubleFunction;

/** What Marmot's triggers and tables cost an application, against a plain file. Stateless. */
final class TriggerCosts {
  private static final int TURNS = 5;
  private static final int SHORT_TURNS = 15;

  private TriggerCosts() {}

  static List<Measurement> measure(Rig rig) throws IOException {
    ManyTables plain = tables(rig, "plain");
    ManyTables blocks = tables(rig, "triggers");
    ManyTables noBlocks = tables(rig, "no-blocks");
    installTriggers(blocks.file());
    SqliteReplicaStore.open(noBlocks.file(), StoreOptions.defaults("bench")).close();
    List<Measurement> all = new ArrayList<>(List.of(inserts(rig)));
    all.addAll(compareAll("60 tables", plain, blocks));
    all.addAll(compareInserts("the last of 60 tables", ManyTables.TABLES, plain, blocks));
    all.addAll(compareAll("60 tables without key blocks", plain, noBlocks));
    return all;
  }

  private static ManyTables tables(Rig rig, String name) throws IOException {
    ManyTables tables = new ManyTables(rig.folder().directory().resolve("tables-" + name + ".db"));
    tables.create();
    return tables;
  }

  private static List<Measurement> compareAll(String file, ManyTables plain, ManyTables hooked) {
    List<Measurement> all = new ArrayList<>();
    String open = file + ": open a connection and run one query";
    all.add(compare(open, ManyTables::openAndQuery, plain, hooked));
    all.addAll(compareInserts(file, 1, plain, hooked));
    return all;
  }

  private static List<Measurement> compareInserts(
      String what, int table, ManyTables plain, ManyTables hooked) {
    return List.of(
        compare(
            what + ": an insert that is not prepared",
            it -> it.unpreparedInsert(table),
            plain,
            hooked),
        compare(what + ": a prepared insert", it -> it.preparedInsert(table), plain, hooked));
  }

  /** With key blocks, as on a node of a new cluster with three writers. */
  private static void installTriggers(Path file) {
    KeyOwner owner = new KeyOwner(1, Set.of(1, 2, 3));
    new ClusterSettings(0, owner.founders(), SharedOptions.DEFAULT).saveAsFirst(file);
    SqliteReplicaStore.open(file, StoreOptions.defaults("bench").withKeysOf(owner)).close();
  }

  /** In turns; the best of each. */
  private static Measurement compare(
      String what, ToDoubleFunction<ManyTables> work, ManyTables plain, ManyTables hooked) {
    double without = Double.MAX_VALUE;
    double with = Double.MAX_VALUE;
    for (int turn = 0; turn < SHORT_TURNS; turn++) {
      without = Math.min(without, work.applyAsDouble(plain));
      with = Math.min(with, work.applyAsDouble(hooked));
    }
    return Measurement.of(what, with, Unit.MICROSECONDS, without);
  }

  /** The same rows in a file with hooks and in one without, in turns; the best of each. */
  private static Measurement inserts(Rig rig) throws IOException {
    Path plain = rig.folder().directory().resolve("plain.db");
    Path hooked = rig.folder().directory().resolve("hooked.db");
    rig.create(plain);
    rig.create(hooked);
    installTriggers(hooked);
    int rows = rig.options().rows();
    long without = Long.MAX_VALUE;
    long with = Long.MAX_VALUE;
    for (int turn = 0; turn < TURNS; turn++) {
      without = Math.min(without, time(rig, plain, rows));
      with = Math.min(with, time(rig, hooked, rows));
    }
    return Measurement.of(
        "an application's inserts into a file with hooks",
        Loads.perSecond(rows, with),
        Unit.ROWS_A_SECOND,
        Loads.perSecond(rows, without));
  }

  private static long time(Rig rig, Path file, int rows) {
    try (LoadTable table = rig.open(file)) {
      long begin = System.nanoTime();
      var unused = Loads.write(table, 1, Loads.USUAL, rows);
      return System.nanoTime() - begin;
    }
  }
}
