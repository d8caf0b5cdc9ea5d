package dev.marmot.node.common.units;

import java.time.Duration;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;

/**
 * Whole numbers as operators write them: {@code 20000}, {@code 20,000}, {@code 20_000}. Pure
 * functions.
 */
public final class WholeNumbers {
  private static final Pattern GROUPED = Pattern.compile("[1-9][0-9]{0,2}([,_][0-9]{3}){1,6}");

  private WholeNumbers() {}

  public static long parse(String given) {
    String text = given.strip();
    try {
      return Long.parseLong(GROUPED.matcher(text).matches() ? text.replaceAll("[,_]", "") : text);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("must be a whole number", e);
    }
  }

  /** For an option whose name has a unit of size: a number of that unit, or any size. */
  public static long ofBytes(String text, long unit) {
    return inUnit(text, unit, Sizes::bytes);
  }

  /** For an option whose name has a unit of time: a number of that unit, or any duration. */
  public static long ofTime(String text, Duration unit) {
    return inUnit(text, unit.toMillis(), time -> Durations.parseOrZero(time).toMillis());
  }

  /** Rounds up, so that a small amount does not turn into the zero that disables something. */
  private static long inUnit(String text, long unit, ToLongFunction<String> parser) {
    return text.codePoints().anyMatch(Character::isLetter)
        ? -Math.floorDiv(-parser.applyAsLong(text), unit)
        : parse(text);
  }
}
