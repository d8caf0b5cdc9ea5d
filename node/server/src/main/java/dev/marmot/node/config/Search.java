package dev.marmot.node.config;

import java.util.Locale;

/**
 * Where a node looks for the others (docs/operations/setup.md#containers). Immutable.
 *
 * @param name of the DNS, or a path
 * @param port for addresses that have none
 * @param founders nodes 1 to this one begin the cluster; 0 when it is only joined
 */
public record Search(Way way, String name, int port, int founders) {
  /** Unless something else is said. */
  public static final int DEFAULT_FOUNDERS = 3;

  /** What is asked. */
  public enum Way {
    DNS,
    SRV,
    FILE
  }

  /** Whether the value of an option is one; a host may be called dns, too. */
  static boolean isOne(String text) {
    return text.matches("(dns|srv|file):(?![0-9]+$).*");
  }

  static Search parse(String text, int port, int founders) {
    String[] parts = text.split(":", 2);
    Way way = Way.valueOf(parts[0].toUpperCase(Locale.ROOT));
    if (!parts[1].matches(
        way == Way.FILE ? ".+" : way == Way.DNS ? "[\\w.-]+(:[0-9]+)?" : "[\\w.-]+")) {
      throw new IllegalArgumentException("must be one of dns:NAME[:PORT], srv:NAME and file:PATH");
    }
    if (way == Way.DNS && parts[1].contains(":")) {
      Address address = Address.parse(parts[1]);
      return new Search(way, address.host(), address.port(), founders);
    }
    return new Search(way, parts[1], port, founders);
  }

  @Override
  public String toString() {
    return way.name().toLowerCase(Locale.ROOT) + ":" + name;
  }
}
