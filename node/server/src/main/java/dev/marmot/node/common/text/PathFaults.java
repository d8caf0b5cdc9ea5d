package dev.marmot.node.common.text;

import java.nio.file.InvalidPathException;

/** Explains why Java refuses a text as a path. Pure functions. */
public final class PathFaults {
  /** What to do when Java runs without a UTF-8 locale. */
  public static final String LOCALE_ADVICE =
      "set LC_ALL=C.UTF-8, or start Marmot with its launcher, which does so";

  private PathFaults() {}

  /** Why, and what to do. */
  public static String reason(InvalidPathException failure) {
    return failure.getReason().contains("unmappable")
        ? "the locale cannot encode its characters; " + LOCALE_ADVICE
        : failure.getReason();
  }
}
