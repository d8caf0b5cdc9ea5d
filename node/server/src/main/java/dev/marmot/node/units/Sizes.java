package dev.marmot.node.units;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Sizes as operators write them: {@code 512KiB}, {@code 64MiB}, {@code 2GiB}. Pure functions. */
public final class Sizes {
  private static final Pattern TEXT = Pattern.compile("([1-9][0-9]{0,5})([KMGT])iB");

  private Sizes() {}

  /**
   * Reads a positive number of bytes.
   *
   * @throws IllegalArgumentException with the reason
   */
  public static long parse(String text) {
    Matcher matcher = TEXT.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException("must be a size such as 512KiB, 64MiB or 2GiB");
    }
    return Long.parseLong(matcher.group(1)) << (10 * (1 + "KMGT".indexOf(matcher.group(2))));
  }
}
