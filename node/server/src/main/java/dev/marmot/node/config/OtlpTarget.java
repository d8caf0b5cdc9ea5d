package dev.marmot.node.config;

import java.net.URI;
import java.util.HashMap;
import java.util.Map;

/**
 * Where metrics are pushed. Immutable.
 *
 * @param variables the {@code OTEL_} variables of the node's environment; they may hold secrets
 */
public record OtlpTarget(URI url, Map<String, String> variables) {
  public OtlpTarget {
    variables = Map.copyOf(variables);
  }

  static OtlpTarget of(URI url, Map<String, String> environment) {
    Map<String, String> variables = new HashMap<>(environment);
    variables.keySet().removeIf(name -> !name.startsWith("OTEL_"));
    return new OtlpTarget(url, variables);
  }

  @Override
  public String toString() {
    return url.toString();
  }
}
