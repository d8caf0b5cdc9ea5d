package dev.marmot.node.bench;

import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.keys.KeyOwner;
import dev.marmot.sqlite.keys.KeyPolicy;
import dev.marmot.sqlite.sample.LoadTable;
import dev.marmot.sqlite.sample.ManyTables;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.ToDoubleFunction;

/** What Marmot's triggers and tables cost an application, against a plain file. Stateless. */
final class TriggerCosts {
  private static final int TURNS = 5;
  private static final int SHORT_TURNS = 15;

  private TriggerCosts() {}

  static List<Measurement> measure(Rig rig) throws IOException {
    ManyTables plain = new ManyTables(rig.folder().directory().resolve("tables-plain.db"));
    ManyTables hooked = new ManyTables(rig.folder().directory().resolve("tables-triggers.db"));
    plain.create();
    hooked.create();
    installTriggers(hooked.file());
    return List.of(
        inserts(rig),
        compare(
            "60 tables: open a connection and run one query",
            ManyTables::openAndQuery,
            plain,
            hooked),
        compare(
            "60 tables: an insert that is not prepared",
            ManyTables::unpreparedInsert,
            plain,
            hooked),
        compare("60 tables: a prepared insert", ManyTables::preparedInsert, plain, hooked));
  }

  /** With key blocks, as on a node of a new cluster with three writers. */
  private static void installTriggers(Path file) {
    KeyPolicy.setForAll(file);
    KeyOwner owner = new KeyOwner(1, Set.of(1, 2, 3));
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
