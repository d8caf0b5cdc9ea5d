package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.schema.SqlTokens.Token;
import dev.marmot.sqlite.schema.TableSchema.UserTrigger.Event;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What a trigger does, as far as it matters on replicas. Immutable.
 *
 * @param event that fires it
 * @param writes folded names of the tables that the body writes
 * @param raises the body may refuse the statement
 * @param reads its {@linkplain #sources sources}
 * @param calls names that stand before a bracket in the trigger, and may be functions
 */
public record TriggerSql(
    Event event, List<String> writes, boolean raises, Set<String> reads, Set<String> calls) {
  private static final Set<String> STATEMENTS =
      Set.of("insert", "update", "delete", "replace", "select", "with");

  /** Words that end a FROM clause, or show that brackets in it hold a query. */
  private static final List<String> AFTER_FROM =
      List.of("WHERE", "GROUP", "HAVING", "ORDER", "LIMIT", "SELECT", "VALUES", "SET");

  public TriggerSql {
    writes = List.copyOf(writes);
    reads = Set.copyOf(reads);
    calls = Set.copyOf(calls);
  }

  public static TriggerSql parse(String sql) {
    List<Token> tokens = SqlTokens.of(sql);
    List<String> writes = new ArrayList<>();
    boolean raises = false;
    boolean first = false;
    int body = bodyStart(tokens);
    for (int i = body; i < tokens.size(); i++) {
      if (i == body || first) {
        target(tokens, i, writes);
      }
      first = tokens.get(i).symbol(';');
      raises |= tokens.get(i).is("RAISE") && i + 1 < tokens.size() && tokens.get(i + 1).symbol('(');
    }
    return new TriggerSql(
        event(tokens), writes, raises, sources(tokens.subList(body, tokens.size())), calls(tokens));
  }

  /** The folded names of the tables that a script updates or deletes from, outside of triggers. */
  public static Set<String> updatedBy(String script) {
    List<Token> tokens = SqlTokens.of(script);
    List<String> writes = new ArrayList<>();
    boolean inTrigger = false;
    for (int i = 0; i < tokens.size(); i++) {
      Token token = tokens.get(i);
      if (i > 0 && !tokens.get(i - 1).symbol(';')) {
        inTrigger |=
            token.is("TRIGGER")
                && Stream.of("CREATE", "TEMP", "TEMPORARY").anyMatch(tokens.get(i - 1)::is);
      } else if (inTrigger) {
        inTrigger = !token.is("END");
      } else if (token.is("UPDATE") || token.is("DELETE") || token.is("WITH")) {
        target(tokens, i, writes);
      }
    }
    return Set.copyOf(writes);
  }

  /** Whether the body writes or reads the table. */
  public boolean uses(String table) {
    return writes.contains(Sql.fold(table)) || reads.contains(Sql.fold(table));
  }

  /**
   * The same trigger as a temporary one that runs instead of an insert into a view, and only with
   * the statements that write one table.
   */
  public static String insteadOfInsert(String sql, String name, String view, String written) {
    return "CREATE TEMP TRIGGER %s INSTEAD OF INSERT ON %s %s"
        .formatted(name, view, writing(sql, Sql.fold(written)::equals));
  }

  /** The text of a trigger's event, such as {@code UPDATE OF name}. */
  static String eventText(String sql) {
    List<Token> tokens = SqlTokens.of(sql);
    int first = indexOf(tokens, 0, event(tokens).name());
    return SqlTokens.text(sql, tokens.subList(first, indexOf(tokens, first, "ON")));
  }

  /** A trigger's condition and body, with only the statements that write the chosen tables. */
  static String writing(String sql, Predicate<String> chosen) {
    List<Token> tokens = SqlTokens.of(sql);
    int table = indexOf(tokens, 0, "ON") + 1;
    int condition = table + (tokens.get(table + 1).symbol('.') ? 3 : 1);
    int body = bodyStart(tokens);
    StringBuilder text =
        new StringBuilder(SqlTokens.text(sql, tokens.subList(condition, body))).append(' ');
    int start = body;
    for (int i = body; i < tokens.size(); i++) {
      if (tokens.get(i).symbol(';')) {
        List<String> writes = new ArrayList<>();
        target(tokens, start, writes);
        if (writes.stream().anyMatch(chosen)) {
          text.append(SqlTokens.text(sql, tokens.subList(start, i + 1)));
        }
        start = i + 1;
      }
    }
    return text.append(" END").toString();
  }

  /** None of the three words can be a name without quotes, so the first of them is the event. */
  private static Event event(List<Token> tokens) {
    return tokens.stream()
        .flatMap(token -> Stream.of(Event.values()).filter(event -> token.is(event.name())))
        .findFirst()
        .orElseThrow();
  }

  /** The folded names of the tables and views that statements select from. */
  public static Set<String> sources(List<Token> tokens) {
    Set<String> sources = new HashSet<>();
    BitSet inFrom = new BitSet(); // by depth of brackets
    int depth = 0;
    boolean expected = false;
    for (int i = 1; i < tokens.size(); i++) {
      Token token = tokens.get(i);
      Token before = tokens.get(i - 1);
      boolean qualifies =
          token.symbol('.') || (i + 1 < tokens.size() && tokens.get(i + 1).symbol('.'));
      if (token.symbol('(')) {
        expected &= !before.is("IN");
        inFrom.set(++depth, expected);
      } else if (token.symbol(')')) {
        depth = Math.max(0, depth - 1);
      } else if (token.symbol(';') || AFTER_FROM.stream().anyMatch(token::is)) {
        inFrom.clear(depth);
        expected = false;
      } else if (token.is("FROM") && !before.is("DELETE") && !before.is("DISTINCT")) {
        inFrom.set(depth);
        expected = true;
      } else if (token.is("JOIN") || token.is("IN") || (token.symbol(',') && inFrom.get(depth))) {
        expected = true;
      } else if (expected && !qualifies) {
        sources.add(Sql.fold(token.value()));
        expected = false;
      }
    }
    return sources;
  }

  private static Set<String> calls(List<Token> tokens) {
    Set<String> calls = new HashSet<>();
    for (int i = 1; i + 1 < tokens.size(); i++) {
      boolean names = tokens.get(i - 1).is("INTO") || tokens.get(i - 1).is("WITH");
      if (tokens.get(i + 1).symbol('(') && !names && !tokens.get(i).symbol(')')) {
        calls.add(Sql.fold(tokens.get(i).value()));
      }
    }
    return calls;
  }

  /** BEGIN may also be an unquoted column name, so the body's BEGIN is known by what follows. */
  private static int bodyStart(List<Token> tokens) {
    for (int i = 1; i + 1 < tokens.size(); i++) {
      if (tokens.get(i).is("BEGIN")
          && !tokens.get(i - 1).symbol('.')
          && STATEMENTS.contains(Sql.fold(tokens.get(i + 1).value()))) {
        return i + 1;
      }
    }
    return tokens.size();
  }

  private static void target(List<Token> tokens, int at, List<String> writes) {
    Token verb = tokens.get(at);
    int name;
    if (verb.is("INSERT") || verb.is("REPLACE")) {
      name = indexOf(tokens, at, "INTO") + 1;
    } else if (verb.is("DELETE")) {
      name = indexOf(tokens, at, "FROM") + 1;
    } else if (verb.is("UPDATE")) {
      name = tokens.get(at + 1).is("OR") ? at + 3 : at + 1;
    } else {
      return;
    }
    writes.add(Sql.fold(tokens.get(name).value()));
  }

  private static int indexOf(List<Token> tokens, int from, String keyword) {
    int i = from;
    while (!tokens.get(i).is(keyword)) {
      i++;
    }
    return i;
  }
}
