package dev.marmot.sqlite.control.doctor;

import dev.marmot.sqlite.schema.DeclaredColumns;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyColumn;
import dev.marmot.sqlite.schema.TableSchema.UniqueIndex;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds unique columns that the application probably fills with the next free number, such as an
 * issue's number within its project. The schema does not declare this, so names decide. Pure.
 */
final class NumberedRows {
  private static final Pattern NUMBER =
      Pattern.compile(
          "(?!.*(phone|mobile|card|account|port_))(.*_)?"
              + "(index|idx|iid|number|num|no|nr|seq|sequence|serial|position|pos|ordinal|order"
              + "|rank|version|revision|rev)");

  private NumberedRows() {}

  /** Such columns of the table's UNIQUE indexes and of a composite primary key. */
  static List<String> columns(TableSchema table, DeclaredColumns declared) {
    Stream<String> key =
        table.key().size() > 1 ? table.key().stream().map(KeyColumn::name) : Stream.empty();
    Stream<String> unique =
        table.uniqueIndexes().stream()
            .flatMap(index -> index.terms().stream())
            .filter(term -> !term.expression())
            .map(UniqueIndex.Term::sql);
    return Stream.concat(key, unique).distinct().filter(c -> isNumber(c, declared)).toList();
  }

  private static boolean isNumber(String column, DeclaredColumns declared) {
    String name = Sql.fold(column.replaceAll("(?<=[a-z])(?=[A-Z])", "_"));
    // django-treebeard, which Wagtail uses, numbers a node's children in their paths.
    boolean treePath = name.equals("path") && declared.has("numchild");
    return treePath || (declared.isInteger(column) && NUMBER.matcher(name).matches());
  }
}
