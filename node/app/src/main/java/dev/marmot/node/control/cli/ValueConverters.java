package dev.marmot.node.control.cli;

import dev.marmot.node.common.units.Booleans;
import dev.marmot.node.common.units.WholeNumbers;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Makes picocli read typed options with the parsers that {@code marmot run} uses. Stateless. */
final class ValueConverters {
  private ValueConverters() {}

  /** Applies to the subcommands that have been added so far. */
  static void install(CommandLine line) {
    for (Class<Boolean> type : List.of(boolean.class, Boolean.class)) {
      // For picocli, `--json=` is false.
      line.registerConverter(type, text -> !text.isEmpty() && convert(text, Booleans::parse));
    }
    for (Class<Long> type : List.of(long.class, Long.class)) {
      line.registerConverter(type, text -> convert(text, WholeNumbers::parse));
    }
    for (Class<Integer> type : List.of(int.class, Integer.class)) {
      line.registerConverter(type, text -> integer(text, WholeNumbers::parse));
    }
  }

  private static int integer(String text, Function<String, Long> parser) {
    long number = convert(text, parser);
    if (number != (int) number) {
      throw new TypeConversionException("is out of range (got " + text + ")");
    }
    return (int) number;
  }

  private static <T> T convert(String text, Function<String, T> parser) {
    try {
      return parser.apply(text);
    } catch (IllegalArgumentException e) {
      throw (TypeConversionException)
          new TypeConversionException(e.getMessage() + " (got " + text + ")").initCause(e);
    }
  }

  /** A number of days, or a duration. */
  static final class Days implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
      return integer(text, time -> WholeNumbers.ofTime(time, Duration.ofDays(1)));
    }
  }

  /** A number of seconds, or a duration. */
  static final class Seconds implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
      return integer(text, time -> WholeNumbers.ofTime(time, Duration.ofSeconds(1)));
    }
  }

  /** A number of bytes, or a size. */
  static final class Bytes implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
      return integer(text, size -> WholeNumbers.ofBytes(size, 1));
    }
  }
}
