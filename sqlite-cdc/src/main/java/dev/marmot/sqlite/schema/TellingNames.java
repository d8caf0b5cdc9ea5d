package dev.marmot.sqlite.schema;

import java.util.regex.Pattern;

/**
 * What a name suggests, where the schema does not say how an application uses it. Pure functions.
 */
public final class TellingNames {
  private static final Pattern COUNTER =
      Pattern.compile(
          "num_.*|(.*_)?(count|counter|views|visits|hits|clicks|likes|votes|downloads|stock|quantity|qty|balance|bal|credits|points)");

  /** As Django, Laravel, Rails, Symfony, Drupal, MediaWiki and diskcache name theirs. */
  private static final Pattern CACHE =
      Pattern.compile(
          "(.*_|object|l10n_)?cache(_(table|entry|entries|items?|data|default|page|render))?");

  private TellingNames() {}

  public static boolean isCounter(String column) {
    return COUNTER.matcher(snakeCase(column)).matches();
  }

  public static boolean isCache(String table) {
    return CACHE.matcher(snakeCase(table)).matches();
  }

  /** In lower case, with an underscore between the words. */
  public static String snakeCase(String name) {
    return Sql.fold(name.replaceAll("(?<=[a-z])(?=[A-Z])", "_"));
  }
}
