package dev.marmot.sqlite.apply.install;

import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.apply.install.InstallTransaction.Since;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.kept.MovedRows;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.file.triggers.StandbyTrigger;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongFunction;

/**
 * Makes the keys pending that were written without a trigger, before a snapshot replaces their rows
 * (docs/internals/merging.md#snapshots). Confined to one installation.
 *
 * @param since what the snapshot's writer window says of a key hash
 */
record UncertainRows(
    WriteSide side, Differences differences, PendingRows pending, LongFunction<Since> since) {
  /** Call before any row is written. */
  void keep(long position) throws SQLException {
    Set<Long> uncertain = side.merging().uncertainTables();
    // An eviction changes keys and references without a write.
    if (uncertain.isEmpty()
        || differences.mustInstall()
        || !MovedRows.evictedSince(differences.reading(), 0, position).isEmpty()) {
      return;
    }
    for (TableDifference difference : differences.tables()) {
      TableSchema table = difference.live();
      if (uncertain.contains(table.identity())
          && table.keyKind() != KeyKind.ROWID // a rebuild can change those
          && insertsAreNoPatches(side.connection(), table)
          && insertsAreNoPatches(differences.reading(), table)) {
        TableWriter writer = Objects.requireNonNull(side.tables().named(table.name()));
        difference.forEachKey(key -> keep(writer, key));
      }
    }
    side.readLog();
  }

  private static boolean insertsAreNoPatches(Connection file, TableSchema table)
      throws SQLException {
    return MergePolicy.load(file)
        .filter(it -> !it.says(PolicyRule.Kind.UPSERT, table.name()))
        .isPresent();
  }

  private void keep(TableWriter table, List<SqliteValue> values) throws SQLException {
    RowKey key = table.rowKey(values);
    long hash = table.keys().keyHash(key.canonical());
    Since written = since.apply(hash);
    if (written == Since.UNKNOWN
        || pending.contain(key)
        || side.kept().held().get(key.table(), hash).isPresent()) {
      return;
    }
    if (table.find(values) == null) {
      log(HookSql.DELETE_MARK, table.schema().id(), values);
      // The delete is inferred, so it counts as concurrent, and the other nodes log its row.
      side.kept().skipped().add(key);
    } else if (written == Since.UNWRITTEN) {
      log(HookSql.OWN_MARK, table.schema().id() + HookSql.RESENT, values);
    }
  }

  private void log(String mark, long number, List<SqliteValue> key) throws SQLException {
    try (CastQuery insert = ChangeLog.insertion(side.connection(), mark, number, key.size())) {
      StandbyTrigger.bypass(side.connection(), insert.bind(key)::update);
    }
  }
}
