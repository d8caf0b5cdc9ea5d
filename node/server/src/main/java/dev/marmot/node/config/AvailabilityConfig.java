package dev.marmot.node.config;

import java.util.List;

/**
 * Who writes, and what runs around the application. Immutable.
 *
 * @param election this node's part in choosing a primary
 */
public record AvailabilityConfig(ElectionConfig election) {
  static void describe(List<NodeOptions.Option> spec) {
    ElectionConfig.describe(spec);
  }

  static AvailabilityConfig read(ConfigValues values) {
    return new AvailabilityConfig(ElectionConfig.read(values));
  }
}
