package dev.marmot.node.config;

import dev.marmot.node.common.text.PathFaults;
import dev.marmot.node.common.units.Booleans;
import dev.marmot.node.common.units.Lists;
import dev.marmot.node.common.units.WholeNumbers;
import java.nio.file.InvalidPathException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/** Reads values by key and gathers what is wrong with them. Confined to one thread. */
final class ConfigValues {
  private final Map<String, String> values;
  private final List<ConfigFault> faults = new ArrayList<>();

  ConfigValues(Map<String, String> values) {
    this.values = Map.copyOf(values);
  }

  /** What was given, without surrounding blanks; empty when it was not given. */
  Optional<String> given(String key) {
    return Optional.ofNullable(values.get(key)).map(String::strip);
  }

  /** Reads a value that may be missing; a fault leaves it empty. */
  <T> Optional<T> read(String key, Function<String, T> reader) {
    return given(key)
        .flatMap(
            text -> {
              try {
                return Optional.of(reader.apply(text));
              } catch (InvalidPathException e) {
                fault(key, "must be a path: " + PathFaults.reason(e), text);
                return Optional.empty();
              } catch (IllegalArgumentException e) {
                fault(key, String.valueOf(e.getMessage()), text);
                return Optional.empty();
              }
            });
  }

  int number(String key, int fallback, int least, int most) {
    return read(key, text -> number(text, least, most)).orElse(fallback);
  }

  static int number(String text, int least, int most) {
    return within(text, WholeNumbers::parse, least, most, "");
  }

  /** For an option that counts bytes, or multiples of them; it takes a size too. */
  int bytes(String key, int unit, int fallback, int least, int most) {
    return read(
            key,
            text ->
                within(
                    text,
                    size -> WholeNumbers.ofBytes(size, unit),
                    least,
                    most,
                    ", or such a size with a unit like MiB"))
        .orElse(fallback);
  }

  /** For an option that counts milliseconds; it takes a duration too. */
  Duration millis(String key, int fallback, int least, int most) {
    ToLongFunction<String> parser = time -> WholeNumbers.ofTime(time, Duration.ofMillis(1));
    return Duration.ofMillis(
        read(
                key,
                text ->
                    within(text, parser, least, most, ", or such a duration with a unit like ms"))
            .orElse(fallback));
  }

  private static int within(
      String text, ToLongFunction<String> parser, int least, int most, String otherForm) {
    String problem = "must be a whole number from " + least + " to " + most + otherForm;
    long number;
    try {
      number = parser.applyAsLong(text);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(problem, e);
    }
    if (number < least || number > most) {
      throw new IllegalArgumentException(problem);
    }
    return (int) number;
  }

  /** Reads one of some words, in either case, and returns it in lower case. */
  Optional<String> word(String key, String... words) {
    return read(
        key,
        text -> {
          String word = text.toLowerCase(Locale.ROOT);
          if (!List.of(words).contains(word)) {
            throw new IllegalArgumentException("must be one of " + String.join(", ", words));
          }
          return word;
        });
  }

  <T> List<T> list(String key, Function<String, T> reader) {
    return read(key, text -> Lists.parse(text).stream().map(reader).toList()).orElse(List.of());
  }

  boolean flag(String key, boolean fallback) {
    return read(key, Booleans::parse).orElse(fallback);
  }

  void fault(String key, String problem, String value) {
    faults.add(
        new ConfigFault(key, problem, value.isEmpty() ? value : NodeOptions.shown(key, value)));
  }

  List<ConfigFault> faults() {
    return faults;
  }

  /** Reports each of these options that is given, unless it is turned off. */
  void refuseAll(List<String> options, String problem) {
    for (String option : options) {
      given(option)
          .filter(text -> !Booleans.isFalse(text))
          .ifPresent(text -> fault(option, problem, text));
    }
  }
}
