package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A part of a CREATE TABLE or CREATE INDEX text with identities in place of names: two such parts
 * that differ only in how tables and columns are called are equal. Pure.
 *
 * <p>Where a word may be something else than a name, it is left as it is; the texts then differ,
 * and the table is rebuilt, which is right, too, but slower.
 */
final class IdentifiedText {
  private final FileSchema schema;
  private final MigratedTable table;
  private final List<String> words = new ArrayList<>();
  private int depth;

  private IdentifiedText(FileSchema schema, MigratedTable table) {
    this.schema = schema;
    this.table = table;
  }

  /** A column's definition or a constraint of the table. */
  static List<String> ofDefinition(FileSchema schema, MigratedTable table, List<Token> definition) {
    IdentifiedText text = new IdentifiedText(schema, table);
    text.read(definition);
    return text.words;
  }

  /** An index of the table. */
  static List<String> ofIndex(FileSchema schema, MigratedTable table, String sql) {
    IdentifiedText text = new IdentifiedText(schema, table);
    text.depth = 1;
    text.read(SqlTokens.of(sql));
    return text.words;
  }

  private void read(List<Token> tokens) {
    MigratedTable named = table;
    @Nullable Token before = null;
    for (Token token : tokens) {
      if (token.symbol(')')) {
        depth--;
        named = table;
      }
      if (before != null && before.is("REFERENCES")) {
        named = schema.table(token.value()).orElse(table);
        words.add("table " + schema.table(token.value()).map(MigratedTable::id));
      } else {
        words.add(before == null || depth > 0 ? identified(named, token) : plain(token));
      }
      if (token.symbol('(')) {
        depth++;
      }
      before = token;
    }
  }

  private static String identified(MigratedTable named, Token token) {
    if (!token.name()) {
      return plain(token);
    }
    return named
        .column(token.value())
        .map(column -> "column " + column.id())
        .orElseGet(
            () ->
                Sql.fold(token.value()).equals(Sql.fold(named.name()))
                    ? "table " + named.id()
                    : plain(token));
  }

  private static String plain(Token token) {
    return token.kind() == SqlTokens.Kind.QUOTED ? "'" + token.value() : Sql.fold(token.value());
  }
}
