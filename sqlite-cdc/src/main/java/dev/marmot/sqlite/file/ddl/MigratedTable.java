package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * An ordinary table that replicates. Immutable.
 *
 * @param id stays when the table gets another name or is rebuilt ({@link FileSchema#newTableId})
 * @param name as declared
 * @param sql the CREATE TABLE text, to the letter
 * @param columns stored columns in the order of the table, those of the key among them
 * @param key ids of the key columns in key order; empty when the rowid is the key
 */
public record MigratedTable(
    long id, String name, String sql, List<MigratedColumn> columns, List<Long> key) {
  public MigratedTable {
    columns = List.copyOf(columns);
    key = List.copyOf(key);
  }

  /** Whether the table declares no usable key, so that the rowid identifies its rows. */
  public boolean rowidKey() {
    return key.isEmpty();
  }

  /** Ids of the columns that refuse NULL. */
  public Set<Long> notNull() {
    return TableText.parse(sql).columns().stream()
        .filter(TableText.Definition::notNull)
        .flatMap(definition -> column(definition.name()).stream())
        .map(MigratedColumn::id)
        .collect(Collectors.toSet());
  }

  /** Ids of the columns that are new since an earlier version, or no longer allow NULL. */
  public Set<Long> requiredSince(MigratedTable earlier) {
    if (equals(earlier)) {
      return Set.of();
    }
    Set<Long> now = notNull();
    Set<Long> then = earlier.notNull();
    return columns.stream()
        .map(MigratedColumn::id)
        .filter(id -> earlier.column(id).isEmpty() || (now.contains(id) && !then.contains(id)))
        .collect(Collectors.toSet());
  }

  /** The column with this id. */
  public Optional<MigratedColumn> column(long columnId) {
    return columns.stream().filter(column -> column.id() == columnId).findFirst();
  }

  /** The column that SQLite finds under this name. */
  public Optional<MigratedColumn> column(String columnName) {
    String folded = Sql.fold(columnName);
    return columns.stream().filter(column -> Sql.fold(column.name()).equals(folded)).findFirst();
  }

  /** Whether it differs from an earlier version at most in which columns it has, and in names. */
  public boolean differsOnlyInColumns(MigratedTable earlier) {
    return TableMerge.sameDefinitions(earlier, this);
  }

  /**
   * Whether its CHECK constraints certainly refuse the same rows as those of an earlier version.
   */
  public boolean hasChecksOf(MigratedTable earlier) {
    if (sql.equals(earlier.sql)) {
      return true;
    }
    long checks = checks();
    return checks == earlier.checks()
        && (checks == 0
            || (differsOnlyInColumns(earlier)
                && (columns.containsAll(earlier.columns) || earlier.columns.containsAll(columns))));
  }

  private long checks() {
    return SqlTokens.of(sql).stream().filter(it -> it.is("CHECK")).count();
  }
}
