package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.RelaxedSchema;
import dev.marmot.sqlite.file.ddl.SchemaChange;
import dev.marmot.sqlite.file.ddl.SchemaChange.Step;
import dev.marmot.sqlite.file.ddl.SchemaMerge;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.migration.capture.Recognised.Rows;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Describes a migration as schema changes. It is one change, unless its rows may travel in several
 * parts and it adds constraints: those then come as a second change, behind the rows (see {@code
 * RelaxedSchema}). Confined to the transaction that logs the rows.
 */
record MigrationStages(
    Connection connection, StoreOptions options, Recognised file, KnownFile known) {
  private static final String LOG = "__marmot_change_log";

  /** None if the schema is the known one. */
  List<SchemaChange> describe(long position, LongSupplier ids) throws SQLException {
    FileSchema schema = known.schema();
    if (SchemaSteps.between(schema, file.schema()).isEmpty()) {
      return new ArrayList<>();
    }
    FileSchema relaxed =
        RelaxedSchema.of(file.schema(), known.ordered(), tablesWithManyRowsToSend());
    List<FileSchema> stages =
        relaxed.hasContentOf(file.schema()) ? List.of(relaxed) : List.of(relaxed, file.schema());
    long seen = file.late().seen(position, this::isReplaced);
    List<SchemaChange> changes = new ArrayList<>();
    for (int stage = 0; stage < stages.size(); stage++) {
      List<Step> steps = SchemaSteps.between(schema, stages.get(stage));
      if (!steps.isEmpty()) {
        SchemaChange change =
            new SchemaChange(
                ids.getAsLong(),
                schema.version(),
                seen,
                steps,
                rewritten(),
                stage == 0 ? 0 : ChangeLog.newest(connection));
        changes.add(change);
        schema = SchemaMerge.apply(change, schema).schema();
        // Something new is to be sent, even if no row changed.
        ChangeLog.addEmptyRow(connection);
      }
    }
    return changes;
  }

  private Set<Long> tablesWithManyRowsToSend() throws SQLException {
    Set<Long> tables = new HashSet<>();
    if (options.keeps(SchemaRule.CONSTRAINTS_COME_LAST)) {
      boolean longLog = RowCounts.exceeds(connection, LOG, options);
      long applied = Bookkeeping.load(connection).newestOwnSeq();
      FileSchema all =
          RelaxedSchema.of(file.schema(), known.ordered(), file.schema().tables().keySet());
      Set<SchemaObject> kept = Set.copyOf(all.objects());
      for (Recognised.Table table : file.tables()) {
        boolean stricter =
            !Objects.equals(all.tables().get(table.id()), file.schema().tables().get(table.id()))
                || file.schema().objects().stream()
                    .anyMatch(object -> object.table() == table.id() && !kept.contains(object));
        if (stricter
            && new LoggedKeys(table.table(), applied).any(connection)
            && (longLog || RowCounts.exceeds(connection, table.table().name(), options))) {
          tables.add(table.id());
        }
      }
    }
    return tables;
  }

  private boolean isReplaced(long id) {
    return file.tables().stream().noneMatch(table -> table.id() == id && !table.rebuilt());
  }

  /**
   * Tables that were compared, or that lost a column. Of an uncertain one nobody knows the rows.
   */
  private List<Long> rewritten() {
    return file.tables().stream()
        .filter(
            table ->
                (table.rows() == Rows.COMPARED && (table.rebuilt() || isAltered(table.id())))
                    || (table.rows() == Rows.LOGGED && lostColumn(table.id())))
        .map(Recognised.Table::id)
        .toList();
  }

  private boolean isAltered(long id) {
    return !Objects.equals(known.schema().tables().get(id), file.schema().tables().get(id));
  }

  private boolean lostColumn(long id) {
    MigratedTable now = Objects.requireNonNull(file.schema().tables().get(id));
    return Objects.requireNonNull(known.schema().tables().get(id)).columns().stream()
        .anyMatch(column -> now.column(column.id()).isEmpty());
  }
}
