package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.TableShape.Ids;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.NameIds;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyColumn;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Tells the tables of a file their identities. Pure. */
public final class IdentifiedTables {
  private IdentifiedTables() {}

  /**
   * The same schema, with the identities that names do not tell.
   *
   * @param known what is known of it; tables that it does not have keep those of their names
   */
  public static DatabaseSchema of(DatabaseSchema schema, FileSchema known) {
    Map<String, MigratedTable> byName = new HashMap<>();
    known.tables().values().forEach(table -> byName.putIfAbsent(Sql.fold(table.name()), table));
    Map<String, TableSchema> tables = new HashMap<>();
    schema
        .tables()
        .forEach(
            (name, table) ->
                tables.put(
                    name,
                    Optional.ofNullable(byName.get(Sql.fold(name)))
                        .map(found -> table.identified(ids(table, found)))
                        .orElse(table)));
    return new DatabaseSchema(
        schema.version(), schema.encoding(), tables, schema.documents(), schema.refused());
  }

  private static Ids ids(TableSchema table, MigratedTable known) {
    List<String> names =
        Stream.concat(table.key().stream().map(KeyColumn::name), table.columns().stream()).toList();
    List<Long> columns =
        names.stream().map(name -> known.column(name).map(MigratedColumn::id).orElse(0L)).toList();
    boolean told =
        known.id() == NameIds.table(table.name())
            && columns.equals(
                names.stream().map(name -> NameIds.column(known.id(), name)).toList());
    return told ? Ids.OF_NAMES : new Ids(known.id(), columns);
  }
}
