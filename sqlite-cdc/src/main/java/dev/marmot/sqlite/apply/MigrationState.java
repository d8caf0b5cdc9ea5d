package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.UniqueRules;
import dev.marmot.sqlite.migration.apply.AppliedSchema;
import dev.marmot.sqlite.migration.apply.RemovedRows.LocalRow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What an apply transaction knows of the schema change that it has made. Confined to that
 * transaction.
 *
 * @param setAside pending rows that are out of their tables until the transaction decides on them
 * @param filled by key hash, pending rows that have taken the migration's values
 * @param violating by key hash, the rows that the conversion has set aside
 * @param overridden key hashes of those that were only resent, and that the author has written
 * @param incomplete pending and unseen rows that may lack a value, as they were
 */
record MigrationState(
    Backfill backfill,
    List<LocalRow> setAside,
    Map<Long, RowImage> filled,
    Map<Long, RowImage> violating,
    Set<Long> overridden,
    List<RowImage> incomplete) {
  static MigrationState of(AppliedSchema applied) {
    FileSchema before = applied.before().schema();
    FileSchema after = applied.after().schema();
    Map<Long, RowImage> violating = new HashMap<>();
    applied.rows().local().forEach(row -> violating.put(row.image().keyHash(), row.image()));
    return new MigrationState(
        new Backfill(before, after),
        new ArrayList<>(applied.rows().local()),
        new HashMap<>(),
        violating,
        new HashSet<>(),
        applied.rows().incomplete());
  }

  /** The identities of the tables that may have gained a CHECK. */
  Set<Long> tablesWithNewChecks() {
    return backfill.after().tables().keySet().stream()
        .filter(this::changesChecks)
        .collect(Collectors.toSet());
  }

  private boolean changesChecks(long table) {
    MigratedTable was = backfill.before().tables().get(table);
    MigratedTable is = backfill.after().tables().get(table);
    return was != null && is != null && !is.hasChecksOf(was);
  }

  /** The folded words of each UNIQUE constraint or index that a table has gained. */
  List<Set<String>> newlyUnique(long table) {
    return UniqueRules.wordsOfNew(table, backfill.before(), backfill.after());
  }

  /** Answers once for each filled row, since later writes may replace those values. */
  Optional<RowImage> backfilled(long keyHash, RowImage version) {
    return Optional.ofNullable(filled.remove(keyHash)).flatMap(row -> backfill.into(version, row));
  }
}
