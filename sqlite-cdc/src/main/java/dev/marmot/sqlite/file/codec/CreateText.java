package dev.marmot.sqlite.file.codec;

import dev.marmot.proto.v1.ObjectDefinition;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.proto.v1.SchemaState;
import dev.marmot.proto.v1.TableDefinition;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Whether a text from another node is what SQLite keeps in {@code sqlite_schema}. Such texts are
 * run, so none may be another statement: ATTACH and VACUUM INTO write files, CREATE TABLE AS runs a
 * query. Only the first statement of a text is ever run. Pure functions.
 */
public final class CreateText {
  private CreateText() {}

  /** Whether each text of a change creates one object of the application, and does nothing else. */
  public static boolean onlyCreates(SchemaPart part) {
    return part.getStepsList().stream()
        .allMatch(
            step ->
                switch (step.getKindCase()) {
                  case CREATED -> onlyCreates(step.getCreated());
                  case ALTERED ->
                      onlyCreates(step.getAltered().getBefore())
                          && onlyCreates(step.getAltered().getAfter());
                  case OBJECT -> onlyCreates(step.getObject());
                  default -> true; // it has no text
                });
  }

  /** The same of a whole schema, as it comes in a snapshot. */
  static boolean onlyCreates(SchemaState schema) {
    return schema.getTablesList().stream().allMatch(CreateText::onlyCreates)
        && schema.getObjectsList().stream().allMatch(CreateText::onlyCreates);
  }

  private static boolean onlyCreates(TableDefinition table) {
    return !Sql.isOwn(Sql.fold(table.getName()))
        && behindName(table.getSql(), "CREATE", "TABLE")
            .filter(next -> next.symbol('('))
            .isPresent();
  }

  private static boolean onlyCreates(ObjectDefinition object) {
    String sql = object.getSql();
    return !Sql.isOwn(Sql.fold(object.getName()))
        && switch (object.getKind()) {
          case INDEX ->
              behindName(sql, "CREATE", "INDEX")
                  .or(() -> behindName(sql, "CREATE", "UNIQUE", "INDEX"))
                  .filter(next -> next.is("ON"))
                  .isPresent();
          case VIEW -> behindName(sql, "CREATE", "VIEW").isPresent();
          case TRIGGER -> behindName(sql, "CREATE", "TRIGGER").isPresent();
          case VIRTUAL_TABLE -> behindName(sql, "CREATE", "VIRTUAL", "TABLE").isPresent();
          case UNRECOGNIZED -> true; // of a newer version: decoding it stops this node
        };
  }

  /** What follows the name; empty unless these words and a name in the main database come first. */
  private static Optional<Token> behindName(String sql, String... words) {
    List<Token> tokens = SqlTokens.of(sql);
    int name = words.length + (says(tokens, words.length, "IF", "NOT", "EXISTS") ? 3 : 0);
    if (!says(tokens, 0, words)
        || tokens.size() < name + 2
        || !tokens.get(name).name()
        || Sql.isOwn(Sql.fold(tokens.get(name).value()))) {
      return Optional.empty();
    }
    return Optional.of(tokens.get(name + 1)).filter(next -> !next.symbol('.'));
  }

  private static boolean says(List<Token> tokens, int from, String... words) {
    return tokens.size() >= from + words.length
        && IntStream.range(0, words.length).allMatch(i -> tokens.get(from + i).is(words[i]));
  }
}
