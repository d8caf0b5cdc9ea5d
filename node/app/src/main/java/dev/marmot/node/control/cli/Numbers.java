package dev.marmot.node.control.cli;

import dev.marmot.node.common.units.Durations;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.api.ShardRanges;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/** Numbers and times as operators write them. Pure functions. */
final class Numbers {
  private Numbers() {}

  /** A node: {@code 3}, or {@code n3} as tables show it. */
  static int node(String option, String text) {
    return positive(option, text.startsWith("n") ? text.substring(1) : text, text);
  }

  /** Shards, 0 for the order log. */
  static List<Integer> shardList(String text) {
    try {
      return ShardRanges.parse(text);
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, "shard: " + e.getMessage(), e);
    }
  }

  /** How many shards. */
  static int shards(String text) {
    return positive("shards set", text, text);
  }

  /** Such as {@code 30s}. */
  static Duration duration(String option, String text) {
    return read(option, text, Durations::parse);
  }

  /** Parses a value; one that the parser refuses is wrong usage. */
  static <T> T read(String option, String text, Function<String, T> parser) {
    try {
      return parser.apply(text);
    } catch (IllegalArgumentException e) {
      throw new ControlException(
          Kind.INVALID, "%s: %s (got %s)".formatted(option, e.getMessage(), text), e);
    }
  }

  private static int positive(String option, String digits, String given) {
    if (!digits.matches("[1-9][0-9]{0,8}")) {
      throw new ControlException(
          Kind.INVALID, option + ": must be a whole number from 1 (got " + given + ")");
    }
    return Integer.parseInt(digits);
  }
}
