package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.ColumnDeclarations;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaChange;
import dev.marmot.sqlite.file.ddl.SchemaMerge;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.MissingObjects;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.ddl.state.UncertainTable;
import dev.marmot.sqlite.file.kept.KeptImages;
import dev.marmot.sqlite.file.kept.KeptRows;
import dev.marmot.sqlite.file.search.IndexCapture;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.migration.capture.Recognised.Rows;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Makes a changed schema the known one, and logs the rows that changed with it. Confined to the
 * thread of the connection, which is in a write transaction.
 */
final class SchemaAdoption {
  private static final String LOG = "main.__marmot_change_log";

  private final Connection connection;
  private final Recognised file;
  private final DifferingKeys differing;
  private final StoreOptions options;
  private final boolean merges;

  /**
   * @param merges whether updates travel as patches
   */
  SchemaAdoption(
      Connection connection,
      StoreOptions options,
      Recognised file,
      DifferingKeys differing,
      boolean merges) {
    this.merges = merges;
    this.connection = connection;
    this.options = options;
    this.file = file;
    this.differing = differing;
  }

  /**
   * Writes it.
   *
   * @param captured newest row of the change log that may have been sent
   * @param ids draws the id of the change
   * @return what is known now; the last pending changes are the new ones, if the schema differs
   */
  KnownFile write(KnownFile known, long captured, LongSupplier ids) throws SQLException {
    for (Recognised.Table table : file.tables()) {
      if (table.rebuilt() && options.keeps(SchemaRule.LOG_FOLLOWS_THE_TABLE)) {
        follow(table);
      }
    }
    if (options.keeps(SchemaRule.DIFFERING_ROWS_ARE_SENT)) {
      differing.log(
          file.watched() ? Math.max(captured, file.formerSeq()) : file.formerSeq(),
          file.formerSeq());
    }
    for (Recognised.Table table : file.tables()) {
      logUnknown(table, known, captured, ids);
    }
    long position = Bookkeeping.load(connection).position();
    List<SchemaChange> pending = new ArrayList<>(known.pending());
    List<SchemaChange> changes =
        new MigrationStages(connection, options, file, known).describe(position, ids);
    pending.addAll(changes);
    FileSchema schema = SchemaMerge.fold(known.schema(), changes).schema();
    if (!changes.isEmpty()) {
      IndexCapture.changed(
          connection, known.schema(), schema, changes.get(changes.size() - 1).id());
    }
    try (KeptRows kept = new KeptRows(connection, options.clock(), options.conflictRows())) {
      file.late().keep(kept);
      new KeptImages(connection, options.schemaReader(), kept.conflicts())
          .follow(known.schema(), schema, new OrderedSchema(List.of(), 0, position, position));
    }
    LateRows.noteCopies(connection, known.schema(), schema, position, options.clock().millis());
    UncertainTable.forgetDropped(connection, known.schema(), schema);
    KnownFile now = file.known(known.ordered(), schema, pending);
    SchemaMemory.save(connection, now);
    MissingObjects.forgetMade(connection);
    return now;
  }

  /** Logs the rows of which the comparison says nothing. */
  private void logUnknown(Recognised.Table table, KnownFile known, long captured, LongSupplier ids)
      throws SQLException {
    boolean unknown = table.rows() == Rows.UNCERTAIN || table.rows() == Rows.UNPROVEN;
    boolean merging = keepsBeforeImages(table);
    boolean uncertain =
        table.rows() == Rows.UNCERTAIN && options.keeps(SchemaRule.UNCERTAIN_ROWS_ARE_SENT);
    // The application's writes travel as what they are. The comparison finds what they then miss.
    boolean spared = unknown && merging;
    LoggedKeys written = new LoggedKeys(table.table(), file.formerSeq());
    String resend =
        HookSql.logAllKeys(table.table()) + " WHERE " + (spared ? written.without() : "1");
    if ((table.rows() == Rows.NEW && options.keeps(SchemaRule.NEW_ROWS_ARE_SENT))
        || (uncertain && !(merging && keptItsColumns(table, known)))
        || isConvertedTwice(table.id(), known)) {
      Statements.execute(connection, resend);
    } else if (uncertain) {
      // A resent row takes the before-image from the next update, so only a difference is resent.
      resendUnfilled(resend, table, known);
    }
    // Otherwise a version on its way would replace what was written while there were no triggers.
    boolean outdated = table.rebuilt();
    // An earlier process may have sent any of them.
    long sent = unknown || !file.watched() ? file.newestSeq() : captured;
    if (unknown ? !spared || outdated : table.rows() != Rows.LOGGED && sent > file.formerSeq()) {
      // They may be on their way with values that the former state does not show.
      written.resend(connection, sent, unknown ? spared : merging);
    }
    if (unknown && options.keeps(SchemaRule.UNCERTAIN_TABLES_ARE_COMPARED)) {
      UncertainTable.note(connection, table.id(), ids.getAsLong());
    }
  }

  /**
   * Whether at most columns were added. One that seems dropped may have taken the name of another.
   */
  private boolean keptItsColumns(Recognised.Table table, KnownFile known) {
    MigratedTable before = Objects.requireNonNull(known.schema().tables().get(table.id()));
    MigratedTable now = Objects.requireNonNull(file.schema().tables().get(table.id()));
    return !table.rebuilt()
        && (before.equals(now)
            || (now.differsOnlyInColumns(before) && now.columns().containsAll(before.columns())));
  }

  /** A new column may be a renamed one, whose values the other nodes replace with the fill. */
  private void resendUnfilled(String resend, Recognised.Table table, KnownFile known)
      throws SQLException {
    MigratedTable before = Objects.requireNonNull(known.schema().tables().get(table.id()));
    List<MigratedColumn> added =
        Objects.requireNonNull(file.schema().tables().get(table.id())).columns().stream()
            .filter(it -> before.column(it.id()).isEmpty())
            .toList();
    if (added.isEmpty()) {
      return;
    }
    try (CastQuery query =
        new CastQuery(
            connection,
            p ->
                IntStream.range(0, added.size())
                    .mapToObj(
                        i -> UnloggedChanges.differs(Sql.quote(added.get(i).name()), p.at(i + 1)))
                    .collect(Collectors.joining(",", resend + " AND 1 IN (", ")")))) {
      query.bind(added.stream().map(MigratedColumn::fill).toList()).update();
    }
  }

  private boolean keepsBeforeImages(Recognised.Table table) {
    return table.former() != 0
        && !(table.rebuilt() && table.table().keyKind() == TableSchema.KeyKind.ROWID)
        && merges
        && options.keeps(MergeRule.UNALTERED_TABLES_MERGE);
  }

  /** Other nodes may get both changes at once, and then convert the values only once. */
  private boolean isConvertedTwice(long table, KnownFile known) {

    MigratedTable pending = known.schema().tables().get(table);
    MigratedTable now = file.schema().tables().get(table);
    if (pending == null || now == null || pending.equals(now) || known.pending().isEmpty()) {
      return false;
    }
    return !Collections.disjoint(
        ColumnDeclarations.converted(pending, now),
        known.pendingConversions().getOrDefault(table, Set.of()));
  }

  /** What is pending of a rebuilt table is logged under the number that its new hooks have. */
  private void follow(Recognised.Table table) throws SQLException {
    long number = table.table().id();
    if (table.rows() == Rows.COMPARED) {
      forgetCopied(number);
    }
    Statements.execute(
        connection,
        "UPDATE %1$s SET tbl=CASE WHEN tbl<0 THEN tbl-(%3$d-%2$d) ELSE tbl+(%3$d-%2$d) END WHERE abs(tbl)%%%4$d=%2$d"
            .formatted(LOG, table.former(), number, HookSql.RESENT));
  }

  /**
   * The copy that fills a rebuilt table may have been logged row by row. Of rows that are as they
   * were, nothing is to be sent: it would win over newer ones of others.
   */
  private void forgetCopied(long number) throws SQLException {
    String copied =
        "abs(tbl)%%%d=%d AND seq<=%d AND %s"
            .formatted(HookSql.RESENT, number, file.newestSeq(), differing.without(number));
    if (Statements.number(connection, "SELECT count(*) FROM " + LOG + " WHERE " + copied) > 0) {
      // The newest row stays: SQLite would give its number again.
      ChangeLog.addEmptyRow(connection);
      Statements.execute(connection, "DELETE FROM " + LOG + " WHERE " + copied);
    }
  }
}
