package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds the tables whose keys a trigger takes to be consecutive, as in {@code WHERE id <= new.id -
 * 500}. A result that is only stored, such as an invoice number, does not count: it is right with
 * any unique keys. Pure functions.
 */
public final class KeyArithmetic {
  private static final Set<String> ROWID = Set.of("rowid", "oid", "_rowid_");

  /** Their result is a key if their first argument is. */
  private static final Set<String> PASSING = Set.of("max", "min", "ifnull", "coalesce", "cast");

  /** A bracket after one of these begins no list of arguments. */
  private static final Set<String> CONDITIONS = Set.of("where", "when", "and", "or", "not");

  private final String on;
  private final TriggerSql trigger;
  private final List<Token> tokens;

  private KeyArithmetic(String on, String sql) {
    this.on = Sql.fold(on);
    this.trigger = TriggerSql.parse(sql);
    this.tokens = SqlTokens.of(sql);
  }

  /** By the name of each such table, one of those triggers. */
  public static Map<String, String> triggers(Map<String, TableSchema> tables) {
    Map<String, String> found = new HashMap<>();
    for (TableSchema on : tables.values()) {
      for (TableSchema.UserTrigger trigger : on.userTriggers()) {
        if (!trigger.runsOnReplicas()) {
          KeyArithmetic text = new KeyArithmetic(on.name(), trigger.sql());
          tables.values().stream()
              .filter(
                  it -> it.keyKind() == TableSchema.KeyKind.ROWID_ALIAS && text.computesWith(it))
              .forEach(it -> found.put(it.name(), trigger.name()));
        }
      }
    }
    return found;
  }

  private boolean computesWith(TableSchema table) {
    if (!on.equals(Sql.fold(table.name())) && !trigger.uses(table.name())) {
      return false;
    }
    boolean inCondition = false;
    for (int at = 2; at + 1 < tokens.size(); at++) {
      Token token = tokens.get(at);
      inCondition =
          token.is("WHERE")
              || token.is("WHEN")
              || (inCondition && !token.symbol(';') && !token.is("BEGIN"));
      if (inCondition
          && isKey(at, table)
          && isOperand(tokens.get(at - 1).symbol('.') ? at - 2 : at, at)) {
        return true;
      }
    }
    return false;
  }

  private boolean isKey(int at, TableSchema table) {
    String name = Sql.fold(tokens.get(at).value());
    if (!tokens.get(at).name()
        || !(ROWID.contains(name) || name.equals(Sql.fold(table.key().getFirst().name())))) {
      return false;
    }
    Token qualifier = tokens.get(at - 2);
    boolean ofRow = tokens.get(at - 1).symbol('.') && (qualifier.is("NEW") || qualifier.is("OLD"));
    return ofRow ? on.equals(Sql.fold(table.name())) : statementNames(at, table.name());
  }

  private boolean statementNames(int at, String table) {
    Predicate<Token> inside = it -> !it.symbol(';') && !it.is("BEGIN");
    return Stream.concat(
            tokens.subList(0, at).reversed().stream().takeWhile(inside),
            tokens.subList(at, tokens.size()).stream().takeWhile(inside))
        .anyMatch(it -> it.name() && Sql.fold(it.value()).equals(Sql.fold(table)));
  }

  /**
   * Whether these tokens, or brackets whose value they are, stand beside a plus, a minus or a
   * modulo.
   */
  private boolean isOperand(int first, int last) {
    if (isOperator(first - 1) || isOperator(last + 1)) {
      return true;
    }
    boolean selected = tokens.get(first - 1).is("SELECT");
    int open = first - (selected ? 2 : 1);
    String before = Sql.fold(tokens.get(open - 1).value());
    boolean passes = PASSING.contains(before);
    boolean groups = !tokens.get(open - 1).name() || CONDITIONS.contains(before);
    return tokens.get(open).symbol('(')
        && (selected || passes || groups)
        && isOperand(passes ? open - 1 : open, SqlTokens.afterBrackets(tokens, open) - 1);
  }

  private boolean isOperator(int at) {
    return tokens.get(at).symbol('+') || tokens.get(at).symbol('-') || tokens.get(at).symbol('%');
  }
}
