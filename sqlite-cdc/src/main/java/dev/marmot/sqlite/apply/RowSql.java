package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.file.db.CastQuery.Parameters;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The text of the statements that write rows of a table. Pure functions. */
final class RowSql {
  private RowSql() {}

  static String delete(TableSchema table, Parameters parameters) {
    return "DELETE FROM main."
        + Sql.quote(table.name())
        + " WHERE "
        + RowReader.keyCondition(table, parameters);
  }

  /** The parameters are the old key, then the new one. */
  static String move(TableSchema table, Parameters parameters) {
    List<String> key = RowReader.keyNames(table);
    return "UPDATE main."
        + Sql.quote(table.name())
        + " SET "
        + IntStream.range(0, key.size())
            .mapToObj(i -> Sql.quote(key.get(i)) + "=" + parameters.at(key.size() + i + 1))
            .collect(Collectors.joining(","))
        + " WHERE "
        + RowReader.keyCondition(table, parameters);
  }

  /** Inserts a whole row: key, columns, and the rowid where it is not the key. */
  static String insertWithRowid(TableSchema table, Parameters parameters) {
    List<String> columns = new ArrayList<>(RowReader.keyNames(table));
    columns.addAll(table.columns());
    if (table.keyKind() == KeyKind.DECLARED) {
      columns.add(table.rowidName().orElseThrow());
    }
    return insert(table, columns, 1, parameters);
  }

  private static String insert(
      TableSchema table, List<String> columns, int rows, Parameters parameters) {
    // OR ABORT: a conflict clause in the schema could drop the row silently.
    // The alias: a table may itself be called "excluded".
    // A virtual table knows no upsert.
    return (table.shadow().isPresent() ? "REPLACE" : "INSERT OR ABORT")
        + " INTO main."
        + Sql.quote(table.name())
        + " AS __marmot_row("
        + quoteAll(columns)
        + ") VALUES"
        + IntStream.range(0, rows)
            .mapToObj(row -> values(row * columns.size(), columns.size(), parameters))
            .collect(Collectors.joining(","));
  }

  private static String values(int before, int count, Parameters parameters) {
    return IntStream.rangeClosed(before + 1, before + count)
        .mapToObj(parameters::at)
        .collect(Collectors.joining(",", "(", ")"));
  }

  private static String quoteAll(List<String> names) {
    return names.stream().map(Sql::quote).collect(Collectors.joining(","));
  }

  /**
   * Writes so many rows, whatever stands under their keys.
   *
   * @param columns those of the key, then those that the image gives
   */
  static String upsert(TableSchema table, List<String> columns, int rows, Parameters parameters) {
    if (table.shadow().isPresent()) {
      return insert(table, columns, rows, parameters);
    }
    boolean rowid = table.keyKind() == KeyKind.ROWID || table.keyKind() == KeyKind.ROWID_ALIAS;
    // A key that is equal need not be identical ('A' and 'a', 1 and 1.0), so it is set, too.
    List<String> set = rowid && columns.size() > 1 ? columns.subList(1, columns.size()) : columns;
    return insert(table, columns, rows, parameters)
        + " ON CONFLICT("
        + quoteAll(RowReader.keyNames(table))
        + ") DO UPDATE SET "
        + set.stream()
            .map(c -> Sql.quote(c) + "=excluded." + Sql.quote(c))
            .collect(Collectors.joining(","));
  }
}
