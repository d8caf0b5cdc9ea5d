package dev.marmot.sqlite.migration.apply;

import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.codec.SchemaCodec;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaChange;
import dev.marmot.sqlite.file.ddl.SchemaConflict;
import dev.marmot.sqlite.file.ddl.SchemaMerge;
import dev.marmot.sqlite.file.ddl.SchemaMerge.Merged;
import dev.marmot.sqlite.file.ddl.SchemaWords;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.MissingObjects;
import dev.marmot.sqlite.file.ddl.state.NewestConstraints;
import dev.marmot.sqlite.file.ddl.state.SchemaHistory;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.ddl.state.UncertainTable;
import dev.marmot.sqlite.file.document.HashTable;
import dev.marmot.sqlite.file.kept.KeptImages;
import dev.marmot.sqlite.file.kept.KeptRows;
import dev.marmot.sqlite.file.search.DocumentChanges;
import dev.marmot.sqlite.file.search.IndexFollower;
import dev.marmot.sqlite.file.search.SearchIndex;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.migration.apply.SchemaConversion.Converted;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a file's schema what the order log has made of it, with the changes of this file that are
 * not ordered yet on top (docs/internals/schema.md#applying). Confined to one write transaction of
 * its connection, with foreign keys off.
 */
final class SchemaFollower {
  private static final Logger log = LoggerFactory.getLogger(SchemaFollower.class);

  /** Applications usually wait longer for a lock. */
  private static final Duration LONG = Duration.ofSeconds(2);

  private final Connection connection;
  private final Hooks hooks;
  private final StoreOptions options;

  private final KnownFile known;
  private final Beforehand prepared;
  private final RemovedRows removed = new RemovedRows();

  /**
   * @param prepared the part of the conversion that is done
   */
  SchemaFollower(SchemaApplier file, KnownFile known, Beforehand prepared) {
    this.connection = file.connection;
    this.hooks = file.hooks;
    this.options = file.options;

    this.known = known;
    this.prepared = prepared;
  }

  AppliedSchema apply(SchemaTarget target) throws SQLException {
    if (target.snapshot().isEmpty()) {
      return new AppliedSchema(known, applyChanges(target.source()), removed);
    }
    SchemaTarget.Donor donor = target.snapshot().get();
    SchemaHistory.replace(connection, donor.history());
    return new AppliedSchema(known, adopt(donor.schema(), target.source()), removed);
  }

  /** Applies the changes of a change set; those that the file already has do nothing. */
  private KnownFile applyChanges(OrderedSchema change) throws SQLException {
    FileSchema ordered = known.ordered();
    Set<Long> differing = new HashSet<>();
    for (SchemaPart part : change.changes()) {
      SchemaChange next = SchemaCodec.decode(part);
      Merged merged = SchemaMerge.apply(next, ordered);
      if (!ordered.changes().contains(next.id())) {
        SchemaHistory.add(connection, options.clock(), change, SchemaWords.of(next, ordered));
        keep(merged.conflicts(), next, change);
      }
      if (options.keeps(SchemaRule.LATER_AUTHOR_SENDS_ALL)
          && known.pending().stream().anyMatch(own -> own.id() == next.id())) {
        differing.addAll(SchemaMerge.changedByBoth(next, ordered));
      }
      ordered = merged.schema();
    }

    NewestConstraints.note(connection, ordered.alteredSince(known.ordered()), change);
    KnownFile now = adopt(ordered, change);
    for (MigratedTable table : now.schema().tables().values()) {
      // A pending change keeps a dropped table here. It comes back only with the rows that it has.
      if (known.ordered().tables().containsKey(table.id())
          && !ordered.tables().containsKey(table.id())) {
        KeptImages.forgetDeferred(connection, table.name());
      }
    }
    for (long id : differing) {
      sendAll(now.numbers().getOrDefault(id, 0L));
    }
    return now;
  }

  private void keep(List<SchemaConflict> conflicts, SchemaChange by, OrderedSchema change)
      throws SQLException {
    for (SchemaConflict conflict : conflicts) {
      log.atWarn()
          .addKeyValue("object", conflict.object())
          .addKeyValue("reason", conflict.reason())
          .addKeyValue("sql", conflict.sql())
          .addKeyValue("position", change.position())
          .log("concurrent schema changes conflicted: one was overridden");
      LostText.keep(connection, options, conflict, by, change);
    }
  }

  /**
   * Takes over an ordered schema.
   *
   * @param change what it comes from, for the rows that it takes away
   */
  private KnownFile adopt(FileSchema ordered, OrderedSchema change) throws SQLException {
    FileSchema next =
        options.keeps(SchemaRule.PENDING_STAYS_ON_TOP) ? known.behind(ordered) : ordered;
    Header header = known.header();
    Map<Long, Long> numbers = known.numbers();
    if (!next.hasContentOf(known.schema()) || !MissingObjects.list(connection).isEmpty()) {
      convert(next, change);
      header = Header.read(connection);
      numbers = numbers(next);
    }
    KnownFile now = new KnownFile(header, ordered, next, numbers, known.pendingBehind(ordered));
    SchemaMemory.save(connection, now);
    return now;
  }

  private void convert(FileSchema next, OrderedSchema change) throws SQLException {
    try (KeptRows kept = new KeptRows(connection, options.clock(), options.conflictRows())) {
      RowWriters writers = new RowWriters(connection, options, known.schema(), change);
      DroppedRows dropped =
          new DroppedRows(connection, options, writers, kept.conflicts(), removed.local()::add);
      for (MigratedTable table : known.schema().tables().values()) {
        if (options.keeps(SchemaRule.UNSEEN_ROWS_ARE_KEPT)
            && known.numbers().getOrDefault(table.id(), 0L) != 0) {
          dropped.keepUnseen(table, next, prepared.unseen().of(table));
          removed.incomplete().addAll(dropped.incomplete(table, next, prepared.unseen().of(table)));
        }
      }
      for (SearchIndex index : DocumentChanges.onlyIn(known.schema(), next)) {
        Optional<TableSchema> table = writers.documents(index);
        if (table.isPresent() && HashTable.exists(connection)) {
          dropped.keepUnsent(table.get());
        }
      }
      FileSchema present = prepared.tables().takeOver();
      warnOfLock(prepared.tables().locked(), change.position());
      Converted file =
          SchemaConversion.convert(
              connection,
              hooks,
              present,
              next,
              new ViolatingRows(writers, kept.held(), removed, options));
      MissingObjects.replace(connection, options.clock(), file.held());
      new IndexFollower(connection, next).converted(known.schema(), file.created(), file.thinned());
      UncertainTable.forgetDropped(connection, known.schema(), next);
      new KeptImages(connection, options.schemaReader(), kept.conflicts())
          .follow(known.schema(), next, change);
    }
    log.atInfo().addKeyValue("position", change.position()).log("schema changed");
  }

  private static void warnOfLock(Duration estimate, long position) {
    if (estimate.compareTo(LONG) > 0) {
      log.atWarn()
          .addKeyValue("position", position)
          .addKeyValue("estimatedSeconds", estimate.toSeconds())
          .log("changing the schema: the application cannot write meanwhile");
    }
  }

  /** The rows of a table are others than elsewhere, so all are sent. */
  private void sendAll(long number) throws SQLException {
    for (TableSchema table : options.schemaReader().read(connection).tables().values()) {
      if (table.id() == number) {
        Statements.execute(connection, HookSql.logAllKeys(table));
      }
    }
  }

  private Map<Long, Long> numbers(FileSchema schema) throws SQLException {
    Map<String, Long> byName = Hooks.numbers(connection);
    Map<Long, Long> numbers = new HashMap<>();
    for (MigratedTable table : schema.tables().values()) {
      numbers.put(table.id(), byName.getOrDefault(Sql.fold(table.name()), 0L));
    }
    return numbers;
  }
}
