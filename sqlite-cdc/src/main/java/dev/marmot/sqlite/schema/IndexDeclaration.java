package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * What the CREATE VIRTUAL TABLE text of a search index says. Immutable.
 *
 * @param content its {@code content} option: absent if it stores the text itself, the empty string
 *     if it is contentless
 */
public record IndexDeclaration(Family family, Optional<String> content) {
  /** Modules that store their index alike, with the suffixes of their shadow tables. */
  public enum Family {
    FTS5("data idx docsize content config"),
    FTS4("segments segdir docsize stat content"),
    RTREE("node rowid parent");

    private final String suffixes;

    Family(String suffixes) {
      this.suffixes = suffixes;
    }

    public List<String> suffixes() {
      return List.of(suffixes.split(" ", -1));
    }
  }

  /** Empty for a virtual table of another module. */
  public static Optional<IndexDeclaration> parse(String sql) {
    List<Token> tokens = SqlTokens.of(sql);
    int using = 0;
    while (!tokens.get(using).is("USING")) {
      using++;
    }
    Optional<String> content = option(sql, "content");
    return switch (Sql.fold(tokens.get(using + 1).value())) {
      case "fts5" -> Optional.of(new IndexDeclaration(Family.FTS5, content));
      case "fts4" -> Optional.of(new IndexDeclaration(Family.FTS4, content));
      case "fts3" -> Optional.of(new IndexDeclaration(Family.FTS4, Optional.empty()));
      case "rtree", "rtree_i32" ->
          Optional.of(new IndexDeclaration(Family.RTREE, Optional.empty()));
      default -> Optional.empty();
    };
  }

  /** The value of an argument such as {@code content=notes}. */
  static Optional<String> option(String sql, String name) {
    List<Token> arguments = SqlTokens.of(sql);
    for (int i = 0; i + 2 < arguments.size(); i++) {
      if (arguments.get(i).is(name) && arguments.get(i + 1).symbol('=')) {
        Token value = arguments.get(i + 2);
        return Optional.of(value.name() ? value.value() : "");
      }
    }
    return Optional.empty();
  }

  /** Whether it lacks {@code detail=none}; SQLite accepts any beginning of either word. */
  public static boolean isFts5WithPositionLists(String sql) {
    return parse(sql).filter(index -> index.family() == Family.FTS5).isPresent()
        && IntStream.rangeClosed(1, "detail".length())
            .mapToObj(length -> option(sql, "detail".substring(0, length)))
            .flatMap(Optional::stream)
            .noneMatch(value -> "none".startsWith(Sql.fold(value)));
  }

  /** Whether the virtual table holds values that may be nowhere else. */
  public boolean ownsContent() {
    return content.isEmpty();
  }

  /** The table or view that an external-content index reads. */
  public Optional<String> external() {
    return content.filter(name -> !name.isEmpty());
  }
}
