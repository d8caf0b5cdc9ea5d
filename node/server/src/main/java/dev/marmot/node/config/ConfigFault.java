package dev.marmot.node.config;

/**
 * One option that cannot be used. Immutable.
 *
 * @param key the option's name, without dashes
 * @param problem what the value must be
 * @param value what was given; empty if nothing was
 */
public record ConfigFault(String key, String problem, String value) {
  /** {@code key: problem (got value)}. */
  @Override
  public String toString() {
    return key + ": " + problem + " (got " + (value.isEmpty() ? "nothing" : value) + ")";
  }
}
