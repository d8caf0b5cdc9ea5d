package dev.marmot.node.control.database;

import dev.marmot.sqlite.control.doctor.OtherDatabases;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns of writes that are acknowledged, and that the next primary will not have. Thread-safe. */
public final class UnprotectedData {
  private static final Logger log = LoggerFactory.getLogger(UnprotectedData.class);
  private static final Duration LIST_EVERY = Duration.ofSeconds(10);

  private final Path database;
  private final SqliteReplicaStore store;
  private final BooleanSupplier hasPrimary;
  private List<String> logged = List.of();
  private List<String> files = List.of();
  private long listAt = System.nanoTime();

  public UnprotectedData(Path database, SqliteReplicaStore store, BooleanSupplier hasPrimary) {
    this.database = database;
    this.store = store;
    this.hasPrimary = hasPrimary;
  }

  /** Also logs those that are new. */
  public synchronized List<String> warnings() {
    if (!hasPrimary.getAsBoolean()) {
      return List.of();
    }
    List<String> warnings = new ArrayList<>();
    for (String table : store.schema().unreplicated()) {
      warnings.add(
          "writes to table %s will not survive a failover; `marmot doctor` says why, and --exclude accepts that"
              .formatted(table));
    }
    warnings.addAll(files());
    warnings.stream().filter(it -> !logged.contains(it)).forEach(log::warn);
    logged = List.copyOf(warnings);
    return logged;
  }

  private List<String> files() {
    if (System.nanoTime() - listAt >= 0) {
      listAt = System.nanoTime() + LIST_EVERY.toNanos();
      try {
        files =
            OtherDatabases.beside(database, store.options().excluded()).stream()
                .map(
                    name ->
                        "writes to the SQLite file %s will not survive a failover; %s"
                            .formatted(name, OtherDatabases.ADVICE))
                .toList();
      } catch (IOException e) {
        files = List.of("cannot look for other SQLite files beside the database: " + e);
      }
    }
    return files;
  }
}
