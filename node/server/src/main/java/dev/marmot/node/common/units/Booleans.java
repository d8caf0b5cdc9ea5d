package dev.marmot.node.common.units;

import java.util.regex.Pattern;

/** Booleans as operators write them, in either case. Pure functions. */
public final class Booleans {
  private static final Pattern TRUE = Pattern.compile("(?i)\\s*(true|yes|y|on|1)\\s*");
  private static final Pattern FALSE = Pattern.compile("(?i)\\s*(false|no|n|off|0)\\s*");

  private Booleans() {}

  public static boolean parse(String text) {
    if (!isTrue(text) && !isFalse(text)) {
      throw new IllegalArgumentException("must be true or false");
    }
    return isTrue(text);
  }

  /** False for a text that is no boolean. */
  public static boolean isTrue(String text) {
    return TRUE.matcher(text).matches();
  }

  /** False for a text that is no boolean. */
  public static boolean isFalse(String text) {
    return FALSE.matcher(text).matches();
  }
}
