package dev.marmot.node.control.bench;

import java.util.OptionalDouble;

/**
 * One figure. Immutable.
 *
 * @param what was measured; the same words in every run
 * @param bound the same without Marmot, in the same run; empty where there is no such thing
 */
public record Measurement(String what, double value, Unit unit, OptionalDouble bound) {
  static Measurement of(String what, double value, Unit unit) {
    return new Measurement(what, value, unit, OptionalDouble.empty());
  }

  static Measurement of(String what, double value, Unit unit, double bound) {
    return new Measurement(what, value, unit, OptionalDouble.of(bound));
  }
}
