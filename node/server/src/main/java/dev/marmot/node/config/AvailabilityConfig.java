package dev.marmot.node.config;

import java.util.List;
import java.util.Optional;

/**
 * Who writes, and what runs around the application. Immutable.
 *
 * @param election this node's part in choosing a primary
 * @param membership what kind of member it is
 * @param exec the application that this node supervises
 * @param proxy the HTTP proxy in front of the application
 * @param directory empty unless all files of the application replicate
 */
public record AvailabilityConfig(
    ElectionConfig election,
    MembershipConfig membership,
    Optional<ExecConfig> exec,
    Optional<ProxyConfig> proxy,
    Optional<DirectoryConfig> directory) {
  static void describe(List<NodeOptions.Option> spec) {
    ElectionConfig.describe(spec);
    MembershipConfig.describe(spec);
    ExecConfig.describe(spec);
    ProxyConfig.describe(spec);
  }

  static AvailabilityConfig read(ConfigValues values) {
    Optional<ProxyConfig> proxy = ProxyConfig.read(values);
    return new AvailabilityConfig(
        ElectionConfig.read(values),
        MembershipConfig.read(values),
        ExecConfig.read(values, proxy),
        proxy,
        DirectoryConfig.read(values));
  }
}
