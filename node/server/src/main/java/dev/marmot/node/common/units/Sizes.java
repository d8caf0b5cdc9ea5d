package dev.marmot.node.common.units;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Sizes as operators write them, in either case. As in GNU coreutils, {@code 10M} and {@code 10MiB}
 * are powers of 1024, and {@code 10MB} is a power of 1000. Pure functions.
 */
public final class Sizes {
  private static final String FORM = "must be a size such as 512KiB, 500MB or 1.5GiB";
  private static final Pattern TEXT =
      Pattern.compile(
          "([0-9]{1,19}(?:\\.[0-9]{1,9})?|\\.[0-9]{1,9})\\h*(?:([kmgt])(i?b?)|(b|bytes?))?");

  /** A smaller number without a unit is more likely meant as megabytes than as bytes. */
  private static final long LEAST_WITHOUT_UNIT = 64 << 10;

  private Sizes() {}

  /** Reads a positive number of bytes. */
  public static long parse(String text) {
    long bytes = bytes(text);
    if (bytes == 0) {
      throw new IllegalArgumentException(FORM + ", and more than 0");
    }
    if (bytes < LEAST_WITHOUT_UNIT && text.strip().matches("[0-9]+")) {
      throw new IllegalArgumentException(
          "must be a size with a unit, such as %dMiB, or %dB for bytes".formatted(bytes, bytes));
    }
    return bytes;
  }

  /** Reads the value of an option that counts bytes, so that it needs no unit; zero is allowed. */
  public static long bytes(String text) {
    Matcher size = TEXT.matcher(text.strip().toLowerCase(Locale.ROOT));
    if (!size.matches() || (size.group(2) == null && size.group(1).contains("."))) {
      throw new IllegalArgumentException(FORM);
    }
    int power = size.group(2) == null ? 0 : 1 + "kmgt".indexOf(size.group(2));
    BigDecimal unit = BigDecimal.valueOf("b".equals(size.group(3)) ? 1000 : 1024).pow(power);
    try {
      return new BigDecimal(size.group(1))
          .multiply(unit)
          .setScale(0, RoundingMode.UP)
          .longValueExact();
    } catch (ArithmeticException e) {
      throw new IllegalArgumentException("must be less than 8388608TiB", e);
    }
  }
}
