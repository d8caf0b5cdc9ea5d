package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.ddl.TableText;
import dev.marmot.sqlite.schema.Sql;
import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.time.format.DateTimeParseException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;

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

  /** A time of day in any zone, as ORMs write it. */
  private static final Pattern TEXT =
      Pattern.compile("(\\d{4}-\\d\\d-\\d\\d)[ T]\\d\\d:\\d\\d.{0,40}");

  /** A row can wait so long for its capture, while Marmot is stopped or cut off. */
  private static final double DAYS_BEFORE = 30;

  /** For time zones and wrong clocks. */
  private static final double DAYS_AFTER = 1;

  private static final double MILLIS_PER_DAY = 86_400_000;
  private static final double JULIAN_DAY_OF_1970 = 2_440_587.5;

  private Timestamps() {}

  /**
   * Whether a value is a time shortly before another: as text, as a Julian day, or as seconds,
   * milliseconds, microseconds or nanoseconds since 1970.
   */
  static boolean isShortlyBefore(SqliteValue value, long millis) {
    double today = millis / MILLIS_PER_DAY;
    // Near 1970 any small number would pass.
    return today > 10 * DAYS_BEFORE
        && days(value).anyMatch(day -> day >= today - DAYS_BEFORE && day <= today + DAYS_AFTER);
  }

  /** Each reading of the value, in days since 1970. */
  private static DoubleStream days(SqliteValue value) {
    if (value instanceof SqliteValue.Text text) {
      Matcher time = TEXT.matcher(new String(text.bytes(), StandardCharsets.ISO_8859_1));
      return time.matches() ? day(time.group(1)) : DoubleStream.empty();
    } else if (value instanceof SqliteValue.Int integer) {
      return DoubleStream.of(1e3, 1, 1e-3, 1e-6)
          .map(unit -> integer.value() * unit / MILLIS_PER_DAY);
    }
    return value instanceof SqliteValue.Real real
        ? DoubleStream.of(
            real.value() - JULIAN_DAY_OF_1970,
            real.value() * 1e3 / MILLIS_PER_DAY,
            real.value() / MILLIS_PER_DAY)
        : DoubleStream.empty();
  }

  private static DoubleStream day(String date) {
    try {
      return DoubleStream.of((double) LocalDate.parse(date).toEpochDay());
    } catch (DateTimeParseException e) {
      return DoubleStream.empty(); // no such day, so it is some other text
    }
  }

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
