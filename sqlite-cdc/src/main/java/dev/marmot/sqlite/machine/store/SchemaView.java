package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SchemaPreview;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.PreparedMigration;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.db.ApplicationTransactions;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.MissingObjects;
import dev.marmot.sqlite.file.ddl.state.MissingObjects.Missing;
import dev.marmot.sqlite.file.ddl.state.SchemaHistory;
import dev.marmot.sqlite.file.ddl.state.SchemaHistory.Made;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.ddl.state.UncertainTable;
import dev.marmot.sqlite.file.kept.ConflictLog;
import dev.marmot.sqlite.migration.apply.LostText;
import dev.marmot.sqlite.migration.apply.PlannedChange;
import dev.marmot.sqlite.migration.apply.SchemaTarget;
import dev.marmot.sqlite.migration.capture.MigrationWatch;
import dev.marmot.sqlite.schema.DatabaseSchema;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * What is known of the file's schema and its changes, for operators. Thread-safe; changes are empty
 * where they do not replicate.
 */
public final class SchemaView implements SchemaPreview {
  /** Migration tools are done sooner, unless they rebuild large tables. */
  private static final Duration LONG = Duration.ofSeconds(15);

  private final CurrentFile current;

  private final Supplier<ApplyTransaction> transactions;

  SchemaView(CurrentFile current, Supplier<ApplyTransaction> transactions) {
    this.transactions = transactions;
    this.current = current;
  }

  private Optional<MigrationWatch> watch() {
    return current.sides().schema().map(SchemaReplication::capture);
  }

  /** Hash of what the file declares; 0 where schema changes do not replicate. */
  public long declared() {
    return watch().map(known -> known.known().schema().fingerprint()).orElse(0L);
  }

  /** Each table that is not excluded, with the reason if it is not replicated. */
  public SortedMap<String, Optional<String>> tables() {
    DatabaseSchema schema =
        current.sides().status().withSchema("list the tables", (in, read) -> read);
    SortedMap<String, Optional<String>> tables = new TreeMap<>();
    schema.all().forEach(table -> tables.put(table.name(), Optional.empty()));
    schema.refused().forEach(table -> tables.put(table.table(), Optional.of(table.reason())));
    return tables;
  }

  /** The tables that are not excluded, and to which the application's writes stay on this node. */
  public SortedSet<String> unreplicated() {
    StoreSides sides = current.sides();
    SortedSet<String> tables = new TreeSet<>(sides.keylessRows());
    DatabaseSchema schema = sides.status().withSchema("list the tables", (in, read) -> read);

    schema.unsupported().forEach(table -> tables.add(table.table()));
    return tables;
  }

  /** The key after which SQLite goes on, for each replicated table that has a sequence. */
  public Map<String, Long> sequences() {
    return current.sides().status().withSchema("read the sequences", LargestKeys::read);
  }

  /** The tables that get small key blocks when their keys are large. */
  public Set<String> shrinkingBlocks() {
    StoreSides sides = current.sides();
    return sides.memory().settings().filter(it -> it.options().keyReserve().isEmpty()).isPresent()
        ? sides.status().read("read the key blocks", LargestKeys::belowSmallBlocks)
        : Set.of();
  }

  /** The newest ordered changes, oldest of them first. */
  public List<Made> history(int newest) {
    return current
        .sides()
        .status()
        .read("read which schema changes were made", c -> SchemaHistory.newest(c, newest));
  }

  /** Changes of this file that are not ordered yet, in words, oldest first. */
  public List<String> pending() {
    return watch().map(known -> known.known().describePending()).orElse(List.of());
  }

  /** Whether the file has no schema change that is still to be captured or ordered. */
  public boolean isOrdered() {
    return watch()
        .map(MigrationWatch::known)
        .map(
            known ->
                known.pending().isEmpty()
                    && known
                        .header()
                        .equals(
                            current
                                .sides()
                                .status()
                                .read("read the schema's version", Header::read)))
        .orElse(true);
  }

  /** How many ordered changes are in the file, since the cluster began. */
  public int made() {
    return watch().map(known -> known.known().ordered().changes().size()).orElse(0);
  }

  /** Has the next confirmation wait for a comparison, if any table is uncertain. */
  public void compareBeforeConfirming() {
    if (!uncertain().isEmpty()) {
      watch().ifPresent(MigrationWatch::suspectUnwatchedRebuild);
    }
  }

  /** See {@link MigrationWatch#unwatchedRebuilds}. */
  public int unwatchedRebuilds() {
    return watch().map(MigrationWatch::unwatchedRebuilds).orElse(0);
  }

  /** Texts that gave way to others, from this position on. */
  public List<LoggedConflict> conflicts(long position) {
    return current
        .sides()
        .status()
        .read("read the conflict log", c -> ConflictLog.of(c, LostText.TABLE, position));
  }

  /** Objects that cannot be created here. */
  public List<Missing> missing() {
    return current.sides().status().read("read what cannot be created", MissingObjects::list);
  }

  /** Tables in which a migration may have changed rows that other nodes do not know of yet. */
  public List<UncertainTable> uncertain() {
    return watch()
        .map(
            file ->
                current
                    .sides()
                    .status()
                    .read(
                        "read which tables are to be compared",
                        in -> UncertainTable.list(in, file.known().schema())))
        .orElse(List.of());
  }

  /** Sends what this file has under these keys as the rest of a migration; returns how many. */
  public int resend(List<RowImage> keys) {
    return current.sides().status().resend(keys, false);
  }

  /** No other node differs from this one in the table. */
  public void compared(UncertainTable table) {
    if (ApplicationTransactions.of(current.sides().write().connection())
        .turn(true)
        .await(() -> false)) {
      current.sides().status().walk("note a comparison", table::forget);
    }
  }

  /** Tries again to create them. Belongs to the applier thread. */
  public void complete(long position) {
    if (!missing().isEmpty()) {
      current
          .sides()
          .watch()
          .run(
              "create what is missing in the schema",
              () -> {
                try (PreparedMigration migration =
                    current
                        .sides()
                        .prepare(SchemaTarget.recorded(position, position), transactions)) {
                  migration.run();
                }
              });
    }
  }

  /** Checks once, without waiting, whether the file's schema is the known one. */
  public boolean settled() {
    return watch().isEmpty()
        || current.sides().watch().use("capture a schema change", watch().get()::settled);
  }

  /** For how long the application has been changing the schema, so that nothing replicates here. */
  public Duration changingFor() {
    return watch().map(MigrationWatch::changingFor).orElse(Duration.ZERO);
  }

  /** How far a long schema change of another node is here; empty when there is none. */
  public String converting() {
    return current.sides().schema().map(both -> both.apply().progress()).orElse("");
  }

  /** Why this node does not replicate: a migration takes long. */
  public Optional<String> state() {
    Duration time = changingFor();
    return time.compareTo(LONG) < 0 ? Optional.empty() : Optional.of(changing(time));
  }

  private static String changing(Duration time) {
    return ("the application has been changing the schema for %d s, or Marmot is still capturing the"
            + " change: nothing replicates here meanwhile")
        .formatted(time.toSeconds());
  }

  /** What a ready node should tell, too. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    Duration time = changingFor();
    if (time.toSeconds() > 0) {
      warnings.add(changing(time));
    }
    for (Missing object : missing()) {
      warnings.add(
          "%s %s of another node cannot be created here: %s; see marmot schema"
              .formatted(object.type(), object.name(), object.reason()));
    }
    for (UncertainTable table : uncertain()) {
      warnings.add(
          "a migration ran while Marmot was not watching: table %s may differ on other nodes until all have compared it"
              .formatted(table.name()));
    }
    return warnings;
  }

  @Override
  public boolean changes(OrderedSchema changes) {
    return watch()
        .map(MigrationWatch::known)
        .filter(known -> !known.behind(changes).hasContentOf(known.schema()))
        .isPresent();
  }

  @Override
  public boolean changes(Snapshot snapshot) {
    Optional<KnownFile> here = watch().map(MigrationWatch::known);
    if (here.isEmpty() || !(snapshot instanceof SqliteSnapshot file)) {
      return false;
    }
    return current
        .sides()
        .watch()
        .use(
            "read the schema of a snapshot",
            () -> {
              try (Connection connection = file.connect()) {
                return SchemaMemory.load(connection)
                    .filter(donor -> !here.get().behind(donor).hasContentOf(here.get().schema()))
                    .isPresent();
              }
            });
  }

  @Override
  public List<String> describe(List<OrderedSchema> changes) {
    if (changes.isEmpty()) {
      return new ArrayList<>();
    }
    KnownFile known = watch().orElseThrow().known();
    List<String> words = new ArrayList<>(known.describe(changes));
    for (int i = 0; i < words.size(); i++) {
      Duration locked = locks(known, changes.get(i));
      if (locked.toSeconds() > 0 && !words.get(i).isEmpty()) {
        words.set(
            i, "%s (locks the file for about %d s)".formatted(words.get(i), locked.toSeconds()));
      }
    }
    return words;
  }

  private Duration locks(KnownFile known, OrderedSchema change) {
    Duration longest = current.sides().schema().orElseThrow().apply().longestLock();
    return current
        .sides()
        .status()
        .read(
            "estimate how long a schema change takes",
            c -> PlannedChange.locked(c, known.schema(), known.behind(change), longest));
  }
}
