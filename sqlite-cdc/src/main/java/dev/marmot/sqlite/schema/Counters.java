package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Finds the columns in which a trigger counts: their new value depends on the old one, or on a
 * number of rows. Two nodes that count at the same time both count from the same value. Pure.
 */
public final class Counters {
  private static final Set<String> ENDS = Set.of("where", "from", "returning", "end", "when");
  private static final Set<String> AGGREGATES = Set.of("count", "sum", "total");
  private static final String OPERATORS = "+-*|";

  private Counters() {}

  /**
   * Such columns, as the trigger writes their names.
   *
   * @param trigger its CREATE TRIGGER text
   */
  public static List<Counted> in(String trigger) {
    List<Token> tokens = SqlTokens.of(trigger);
    List<Counted> found = new ArrayList<>();
    String table = "";
    for (int i = 2; i < tokens.size(); i++) {
      if (tokens.get(i - 1).is("INTO")) {
        table = tokens.get(i).value(); // an upsert names its table here
      } else if (tokens.get(i - 1).is("SET")) {
        table = tokens.get(i - 2).is("UPDATE") ? table : tokens.get(i - 2).value();
        List<String> columns = new ArrayList<>();
        assignments(tokens, i, columns);
        for (String column : columns) {
          found.add(new Counted(table, column));
        }
      }
    }
    return found.stream().distinct().toList();
  }

  /** A column in which a trigger counts. */
  public record Counted(String table, String column) {}

  private static void assignments(List<Token> tokens, int first, List<String> found) {
    int at = first;
    while (at + 2 < tokens.size() && tokens.get(at + 1).symbol('=')) {
      int end = endOfExpression(tokens, at + 2);
      String column = tokens.get(at).value();
      if (counts(tokens.subList(at + 2, end), column) && !found.contains(column)) {
        found.add(column);
      }
      if (end == tokens.size() || !tokens.get(end).symbol(',')) {
        return;
      }
      at = end + 1;
    }
  }

  private static int endOfExpression(List<Token> tokens, int from) {
    int depth = 0;
    int cases = 0;
    for (int i = from; i < tokens.size(); i++) {
      Token token = tokens.get(i);
      depth += token.symbol('(') ? 1 : token.symbol(')') ? -1 : 0;
      boolean end = token.symbol(',') || token.symbol(';') || ENDS.contains(word(token));
      if (depth == 0 && cases == 0 && end) {
        return i;
      }
      cases += token.is("CASE") ? 1 : token.is("END") ? -1 : 0;
    }
    return tokens.size();
  }

  private static boolean counts(List<Token> expression, String column) {
    boolean itself = false;
    boolean computes = false;
    for (int i = 0; i < expression.size(); i++) {
      Token token = expression.get(i);
      boolean ofEvent =
          i > 1
              && expression.get(i - 1).symbol('.')
              && Set.of("new", "old").contains(word(expression.get(i - 2)));
      itself |= token.name() && !ofEvent && Sql.fold(token.value()).equals(Sql.fold(column));
      computes |= !token.name() && OPERATORS.contains(token.value());
      boolean called = i + 1 < expression.size() && expression.get(i + 1).symbol('(');
      if (called && AGGREGATES.contains(word(token))) {
        return true;
      }
    }
    return itself && computes;
  }

  private static String word(Token token) {
    return token.kind() == SqlTokens.Kind.WORD ? Sql.fold(token.value()) : "";
  }
}
