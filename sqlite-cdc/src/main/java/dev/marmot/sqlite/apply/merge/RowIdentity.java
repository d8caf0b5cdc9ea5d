package dev.marmot.sqlite.apply.merge;

import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.UniqueIndex;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Whether two differing rows under one key are versions of one row . Immutable. */
final class RowIdentity {
  /** Random identifiers are at least this long; ORDER-2026-000123 is shorter. */
  private static final int RANDOM_LENGTH = 20;

  private final List<String> columns;
  private final int arity;
  private final boolean keyless;
  private final Set<String> referencing = new HashSet<>();
  private final Set<String> referenced = new HashSet<>();
  private final List<List<String>> uniques;

  RowIdentity(TableSchema table, List<DeclaredReference> references) {
    this.columns =
        Stream.concat(RowReader.keyNames(table).stream(), table.columns().stream())
            .map(Sql::fold)
            .toList();
    this.arity = RowReader.keyArity(table);
    this.keyless = table.keyKind() == TableSchema.KeyKind.ROWID;
    for (DeclaredReference reference : references) {
      if (reference.child().equals(Sql.fold(table.name()))) {
        referencing.addAll(reference.from());
      }
      if (reference.parent().equals(Sql.fold(table.name()))) {
        referenced.addAll(reference.to());
      }
    }
    referenced.retainAll(columns.subList(arity, columns.size()));
    this.uniques =
        table.uniqueIndexes().stream()
            .filter(index -> index.where().isEmpty())
            .filter(index -> index.terms().stream().noneMatch(UniqueIndex.Term::expression))
            .map(index -> index.terms().stream().map(term -> Sql.fold(term.sql())).toList())
            .filter(columns::containsAll)
            .toList();
  }

  /**
   * Decides for two rows with their values in the target's order.
   *
   * @param commonBase whether both descend from one row
   */
  boolean isOneRow(StoredRow one, StoredRow other, boolean commonBase) {
    if (!referenced.stream().allMatch(name -> value(one, name).equals(value(other, name)))) {
      return false;
    }
    return commonBase
        || (!keyless && names(one, columns.subList(0, arity)))
        || uniques.stream().anyMatch(unique -> agree(one, other, unique) && names(one, unique));
  }

  private boolean agree(StoredRow one, StoredRow other, List<String> names) {
    return names.stream()
        .allMatch(
            name ->
                value(one, name) != SqliteValue.Null.NULL
                    && value(one, name).equals(value(other, name)));
  }

  /** A reference identifies a row as well as its parent does, which is decided later. */
  private boolean names(StoredRow row, List<String> names) {
    return names.stream()
        .allMatch(name -> referencing.contains(name) || !mayBeCounted(value(row, name)));
  }

  private SqliteValue value(StoredRow row, String name) {
    int place = columns.indexOf(name);
    return place < arity ? row.key().get(place) : row.values().get(place - arity);
  }

  /** Whether two applications can have chosen the value by counting, as 7 or INV-7. */
  private static boolean mayBeCounted(SqliteValue value) {
    if (value instanceof SqliteValue.Text text) {
      // Without its zero bytes, ASCII in UTF-16 reads like ASCII in UTF-8.
      String ascii = new String(text.bytes(), StandardCharsets.ISO_8859_1).replace("\0", "");
      return ascii.length() < RANDOM_LENGTH && ascii.matches("(?s).*[0-9]");
    }
    return !(value instanceof SqliteValue.Blob || value instanceof LargeValue);
  }
}
