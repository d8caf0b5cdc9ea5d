package dev.marmot.sqlite.schema;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Everything that Marmot knows of a file's schema at one {@code PRAGMA schema_version}. Immutable.
 *
 * @param version the file's schema cookie
 * @param encoding {@code PRAGMA encoding}
 * @param tables replicated tables by name as declared (SQLite compares names without ASCII case)
 * @param documents replicated full-text and R-Tree tables, which have no triggers, in the same way
 * @param refused tables that are not replicated, with the reason and the way out
 */
public record DatabaseSchema(
    long version,
    String encoding,
    Map<String, TableSchema> tables,
    Map<String, TableSchema> documents,
    List<RefusedTable> refused) {
  public DatabaseSchema {
    tables = Map.copyOf(tables);
    documents = Map.copyOf(documents);
    refused = List.copyOf(refused);
  }

  /** All tables whose rows replicate. */
  public List<TableSchema> all() {
    return Stream.concat(tables.values().stream(), documents.values().stream()).toList();
  }

  /** The refused tables that the operator should hear of: all but {@link LockTables}. */
  public List<RefusedTable> unsupported() {
    return refused.stream().filter(table -> !LockTables.contains(table.table())).toList();
  }

  /** The folded names of {@link #refused}. */
  public Set<String> refusedNames() {
    return refused.stream().map(it -> Sql.fold(it.table())).collect(Collectors.toSet());
  }

  /** A table that is not replicated. */
  public record RefusedTable(String table, String reason) {}

  /** A table of {@link #tables}, by its name in any case. */
  public Optional<TableSchema> table(String name) {
    return Optional.ofNullable(tables.get(name))
        .or(
            () ->
                tables.values().stream()
                    .filter(table -> Sql.fold(table.name()).equals(Sql.fold(name)))
                    .findFirst());
  }
}
