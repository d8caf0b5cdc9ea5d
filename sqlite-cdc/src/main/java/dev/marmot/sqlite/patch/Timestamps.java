package dev.marmot.sqlite.patch;

import dev.marmot.sqlite.ddl.model.TableText;
import dev.marmot.sqlite.schema.Sql;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Recognises the columns in which applications note when they wrote a row. Pure functions. */
final class Timestamps {
  private static final String EVENT =
      "(created?|creation|insert(ed)?|added|joined|registered|firstseen|(last)?(updated?|modified|changed))";
  private static final String TIME = "(at|on|date|time|timestamp|ts|unix|utc|ms)";

  /** Without underscores. An event alone, such as {@code registered}, may name a flag. */
  private static final Pattern NAME =
      Pattern.compile(
          "created|updated|(last)?modified|lastupdated|[cm]time|(date|time)"
              + EVENT
              + "|"
              + EVENT
              + TIME
              + "{1,3}");

  /** A default with a modifier, as in {@code date('now','+1 day')}, is a deadline. */
  private static final Pattern DEFAULT_NOW =
      Pattern.compile(
          "default [( ]*(current_timestamp|(datetime|unixepoch|julianday|strftime) \\( ([^()]*, )?(now (, (localtime|subsec) )?)?\\))");

  private Timestamps() {}

  static boolean tellsWhenWritten(TableText.Definition column) {
    String declaration =
        column.tokens().stream()
            .skip(1)
            .map(token -> Sql.fold(token.value()))
            .collect(Collectors.joining(" "));
    return NAME.matcher(Sql.fold(column.name()).replace("_", "")).matches()
        || DEFAULT_NOW.matcher(declaration).find();
  }
}
