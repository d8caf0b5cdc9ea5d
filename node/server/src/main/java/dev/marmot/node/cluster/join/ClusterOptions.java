package dev.marmot.node.cluster.join;

import dev.marmot.node.config.NodeOptions;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Which options of a server another one needs. Pure functions. */
public final class ClusterOptions {
  private static final String OF_WITNESSES = "cluster|shards|primary-lease|max-log-entries";

  /** None names a file, a command, a secret or a destination of data. */
  private static final String INHERITED =
      OF_WITNESSES
          + "|exclude|writers|standby-writes|replicate-schema|schema-max-hold|no-key-blocks"
          + "|key-reserve|inline-limit|large-transactions|apply-wait-millis|verify-every"
          + "|version-dependent-tables|max-.*|feed.*|proxy.*|exec-(grace|startup|health.*)";

  private static final String REQUIRED =
      "db-path|data-dir|exec|exec-before|exec-stop|exec-user|load-extension";

  /** These reach another server only through the command that the operator copies. */
  private static final String COPIED =
      REQUIRED
          + "|exec-env|exec-release|snapshot-.*|sink|nats-url|(subject|stream)-prefix|log-replicas|otlp-url";

  private static final String ON_EVERY_SERVER =
      "(?is)[^:]*|/.*|(https?://)?(localhost|0\\.0\\.0\\.0|127[.0-9]+|\\[::1?])([:/].*)?";

  private ClusterOptions() {}

  /** Both ends filter, so a member cannot make a new server run a command. */
  static Map<String, String> inherited(Map<String, String> options, boolean witness) {
    Map<String, String> inherited = select(options, witness ? OF_WITNESSES : INHERITED);
    inherited.keySet().removeAll(required(options));
    return inherited;
  }

  /** An address that belongs to one server has to be given on each. */
  static Set<String> required(Map<String, String> options) {
    Map<String, String> local = select(options, "proxy|proxy-to|exec-health");
    local.values().removeIf(value -> value.strip().matches(ON_EVERY_SERVER));
    local.putAll(select(options, REQUIRED));
    return local.keySet();
  }

  /** Returns the options that belong in the printed join command. */
  public static Map<String, String> copied(Map<String, String> options) {
    return select(options, COPIED);
  }

  private static Map<String, String> select(Map<String, String> options, String names) {
    Map<String, String> selected = new TreeMap<>(options);
    selected.keySet().retainAll(NodeOptions.names());
    selected.keySet().removeIf(name -> !name.matches(names));
    return selected;
  }
}
