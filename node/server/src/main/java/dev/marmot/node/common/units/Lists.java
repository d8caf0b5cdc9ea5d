package dev.marmot.node.common.units;

import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/** Lists as operators write them: {@code a,b} or {@code a, b,}. Pure functions. */
public final class Lists {
  private Lists() {}

  /** The entries without surrounding blanks; empty ones are left out. */
  public static List<String> parse(String text) {
    return Stream.of(text.split(",", -1))
        .map(String::strip)
        .filter(entry -> !entry.isEmpty())
        .toList();
  }

  /** The entries of an option that was given several times. */
  public static List<String> parse(Collection<String> texts) {
    return parse(String.join(",", texts));
  }
}
