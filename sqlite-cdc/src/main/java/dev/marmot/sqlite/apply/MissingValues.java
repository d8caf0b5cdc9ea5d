package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.ddl.ColumnDeclarations;
import dev.marmot.sqlite.file.ddl.ColumnFills;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.ImageFit;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.schema.NameIds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The values that a row lacks because its writer did not know a schema change, and where they may
 * come from (docs/internals/schema.md#rows-that-lack-a-value). The mirror and the file share these
 * rules. Belongs to one apply transaction.
 */
public final class MissingValues {
  private final RowContext in;

  /** By the id of the column. */
  private final Map<Long, Boolean> rightFills = new HashMap<>();

  /** By the id of the table, the columns whose values only this file's pending change requires. */
  private final Map<Long, List<MigratedColumn>> requiredHere = new HashMap<>();

  /**
   * A column in which a converted row has only the fill.
   *
   * @param place among the values of the converted row
   * @param wasNull whether the row had NULL there; otherwise it lacked the column
   */
  public record Gap(int place, MigratedColumn column, boolean wasNull) {}

  MissingValues(RowContext in) {
    this.in = in;
  }

  private Optional<MigratedTable> table(RowImage row) {
    return in.side().tracker().known().map(it -> it.tables().get(NameIds.table(row.shape())));
  }

  /**
   * The rows with {@link #gaps} before this transaction's schema change that its author may not
   * have seen, as they were.
   */
  public List<RowImage> beforeChange() {
    return in.side().migration().map(MigrationState::incomplete).orElse(List.of());
  }

  /** Without the new columns whose fill is right for every row. */
  public List<Gap> gaps(RowImage written) {
    ImageFit fit = in.side().images().of(written);
    List<Gap> gaps = new ArrayList<>(0);
    for (ImageFit.Filled filled : fit.filled(written)) {
      MigratedTable table = table(written).orElseThrow();
      MigratedColumn column = table.column(filled.column()).orElseThrow();
      if (filled.wasNull() || !hasRightFill(table, column)) {
        gaps.add(new Gap(filled.place(), column, filled.wasNull()));
      }
    }
    return gaps;
  }

  /** Whether the fill is what the migration would have given to a row with this gap. */
  boolean hasRightFill(RowImage row, Gap gap) {
    return hasRightFill(table(row).orElseThrow(), gap.column());
  }

  private boolean hasRightFill(MigratedTable table, MigratedColumn column) {
    return rightFills.computeIfAbsent(
        column.id(),
        id -> {
          ColumnDeclarations declared = ColumnDeclarations.of(table);
          return declared.defaultsToFill(column)
              || (column.uniform() && declared.defaultSql(column.name()).isEmpty());
        });
  }

  /** A converted row with the values of another version in its gaps. */
  public static RowImage takenFrom(RowImage version, RowImage row, List<Gap> gaps) {
    List<SqliteValue> values = new ArrayList<>(row.values());
    gaps.forEach(gap -> values.set(gap.place(), version.values().get(gap.place())));
    return row.with(values);
  }

  /**
   * A converted row that has no earlier version, with the defaults in its gaps.
   *
   * @param file of its writer; two files can give one key to different rows
   * @param millis the time for a default that reads the clock
   * @return empty if a gap has no value
   */
  public Optional<RowImage> withDefaults(RowImage row, List<Gap> gaps, long file, long millis) {
    MigratedTable table = table(row).orElseThrow();
    List<SqliteValue> values = new ArrayList<>(row.values());
    for (Gap gap : gaps) {
      MigratedColumn column = gap.column();
      Optional<SqliteValue> value =
          hasRightFill(table, column)
              ? Optional.of(column.fill())
              : computed(table, column, file + " " + row.keyHash(), millis);
      if (value.isEmpty() && !column.uniform()) {
        return Optional.empty();
      }
      values.set(gap.place(), value.orElse(column.fill()));
    }
    return Optional.of(row.with(values));
  }

  private Optional<SqliteValue> computed(
      MigratedTable table, MigratedColumn column, String row, long millis) {
    ColumnDeclarations declared = ColumnDeclarations.of(table);
    Optional<SqliteValue> value =
        declared.defaultSql(column.name()).isEmpty()
            ? Optional.of(SqliteValue.Null.NULL)
            : in.open()
                .get(
                    "compute the default of column " + column.name(),
                    () -> {
                      try (ColumnFills fills = new ColumnFills()) {
                        return fills.computed(declared, column, row, millis);
                      }
                    });
    return value.filter(
        it -> it != SqliteValue.Null.NULL || !table.notNull().contains(column.id()));
  }

  /** The image of a {@link Conflict} about the NULLs that a completed row has lost. */
  public static RowImage lostNulls(RowImage row, List<Gap> nulls) {
    List<SqliteValue> values = new ArrayList<>(row.values());
    nulls.forEach(gap -> values.set(gap.place(), SqliteValue.Null.NULL));
    List<Edit.Former> lost =
        nulls.stream()
            .map(it -> new Edit.Former(it.place(), SqliteValue.Null.NULL, false))
            .toList();
    return row.plain().with(values).edited(new Edit(Edit.Kind.PATCH, lost), false);
  }

  /**
   * Whether an ordered row may show a mere fill here, because the mirror does not have this file's
   * schema change yet.
   *
   * @param local the row or tombstone that it would replace
   */
  public boolean isPremature(RowImage ordered, RowImage local) {
    FileSchema common = in.side().tracker().ordered();
    MigratedTable there = common.tables().get(NameIds.table(ordered.shape()));
    Optional<MigratedTable> here = table(ordered);
    if (there == null || here.isEmpty() || ordered.tombstone() || ordered.sameContent(local)) {
      return false;
    }
    boolean isNew = local.tombstone() || ordered.edit().replaces();
    for (MigratedColumn column :
        requiredHere.computeIfAbsent(there.id(), id -> required(there, here.get()))) {
      int place = ordered.shape().columns().indexOf(column.name());
      if (place >= 0
          && place < ordered.values().size()
          && ordered.values().get(place).equals(column.fill())
          && (isNew || (there.column(column.id()).isPresent() && !isFill(local, place, column)))) {
        return true;
      }
    }
    return false;
  }

  private static boolean isFill(RowImage row, int place, MigratedColumn column) {
    return place < row.values().size() && row.values().get(place).equals(column.fill());
  }

  private List<MigratedColumn> required(MigratedTable before, MigratedTable after) {
    Set<Long> ids = after.requiredSince(before);
    return after.columns().stream()
        .filter(it -> ids.contains(it.id()) && !hasRightFill(after, it))
        .toList();
  }
}
