package dev.marmot.node.common.units;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Durations as operators write them: {@code 500ms}, {@code 1.5h}, {@code 1h30m}, {@code 2 weeks},
 * {@code PT30S}. The resolution is one millisecond. Pure functions.
 */
public final class Durations {
  private static final String FORM = "must be a duration such as 500ms, 30s, 1h30m or 7d";
  private static final Pattern PART =
      Pattern.compile("\\G\\h*([0-9]{1,15}(?:\\.[0-9]{1,9})?|\\.[0-9]{1,9})\\h*([A-Za-z]+)\\h*");
  private static final Pattern ISO_8601 =
      Pattern.compile("(?i)P((?:[0-9.]+W)?(?:[0-9.]+D)?)(?:T((?:[0-9.]+[HMS]){1,3}))?");
  private static final Pattern ZERO = Pattern.compile("(?i)0|off|never|false|no");
  private static final long MOST_MILLIS = Duration.ofDays(999_999_999).toMillis();

  private Durations() {}

  /** Reads a positive duration. */
  public static Duration parse(String text) {
    Duration duration = sum(text);
    if (duration.isZero()) {
      throw new IllegalArgumentException(FORM + ", and more than 0");
    }
    return duration;
  }

  /** Reads a duration for which zero, or {@code off}, turns something off. */
  public static Duration parseOrZero(String text) {
    return ZERO.matcher(text.strip()).matches() ? Duration.ZERO : sum(text);
  }

  private static Duration sum(String given) {
    String text = given.strip();
    Matcher iso = ISO_8601.matcher(text);
    if (iso.matches()) {
      text = iso.replaceFirst("$1$2").toLowerCase(Locale.ROOT);
    }
    BigDecimal millis = BigDecimal.ZERO;
    long previousUnit = Long.MAX_VALUE;
    int end = 0;
    for (Matcher part = PART.matcher(text); part.find(); end = part.end()) {
      long unit = unit(part.group(2)).toMillis();
      if (unit >= previousUnit) {
        throw new IllegalArgumentException(FORM + ", with larger units first");
      }
      previousUnit = unit;
      millis = millis.add(new BigDecimal(part.group(1)).multiply(BigDecimal.valueOf(unit)));
    }
    if (end == 0 || end < text.length()) {
      throw new IllegalArgumentException(FORM);
    }
    if (millis.compareTo(BigDecimal.valueOf(MOST_MILLIS)) > 0) {
      throw new IllegalArgumentException("must be at most 999999999d");
    }
    return Duration.ofMillis(millis.setScale(0, RoundingMode.UP).longValueExact());
  }

  private static Duration unit(String name) {
    if (name.equals("M")) {
      throw new IllegalArgumentException(
          FORM + "; M could mean minutes or months, so write m or d");
    }
    return switch (name.toLowerCase(Locale.ROOT)) {
      case "ms", "msec", "millis", "millisecond", "milliseconds" -> Duration.ofMillis(1);
      case "s", "sec", "secs", "second", "seconds" -> Duration.ofSeconds(1);
      case "m", "min", "mins", "minute", "minutes" -> Duration.ofMinutes(1);
      case "h", "hr", "hrs", "hour", "hours" -> Duration.ofHours(1);
      case "d", "day", "days" -> Duration.ofDays(1);
      case "w", "week", "weeks" -> Duration.ofDays(7);
      default -> throw new IllegalArgumentException(FORM + ", in ms, s, m, h, d or w");
    };
  }
}
