package dev.marmot.node.config;

import dev.marmot.node.common.units.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How the health of a supervised application is checked. Immutable.
 *
 * @param path must not answer with a server error; without one, any response will do
 * @param timeout for which checks may fail once one has passed
 * @param startup for which they may fail before
 */
public record HealthConfig(
    Address address, Optional<String> path, Duration timeout, Duration startup) {
  private static final String OPTION = "exec-health";
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(50);
  private static final Duration DEFAULT_STARTUP = Duration.ofMinutes(30);
  private static final Duration LONGEST = Duration.ofHours(24);
  private static final Pattern TARGET = Pattern.compile("(?i)(?:http://([^/]+))?(/[!-~]*)?");

  static void describe(List<NodeOptions.Option> spec) {
    NodeOptions.value(
        spec,
        OPTION,
        "PATH|URL|off",
        "Where the application must answer without a server error; by default it is asked only while proxied requests stall.");
    NodeOptions.value(
        spec,
        "exec-health-timeout",
        "TIME",
        "Restart an application whose health check fails for so long; default 50s.");
    NodeOptions.value(
        spec,
        "exec-startup",
        "TIME",
        "Time for its start and migrations, until it first answers; default 30m.");
  }

  /**
   * @param application where the proxy finds it
   */
  static Optional<HealthConfig> read(ConfigValues values, Optional<Address> application) {
    Duration timeout =
        values.read("exec-health-timeout", HealthConfig::time).orElse(DEFAULT_TIMEOUT);
    Duration startup = values.read("exec-startup", HealthConfig::time).orElse(DEFAULT_STARTUP);
    Optional<String> given = values.given(OPTION);
    if (given.isEmpty()) {
      return application.map(it -> new HealthConfig(it, Optional.empty(), timeout, startup));
    }
    // YAML reads an unquoted off as false.
    return given.get().matches("(?i)off|false")
        ? Optional.empty()
        : values.read(OPTION, text -> parse(text, application, timeout, startup));
  }

  private static HealthConfig parse(
      String text, Optional<Address> application, Duration timeout, Duration startup) {
    Matcher target = TARGET.matcher(text);
    if (!target.matches()) {
      throw new IllegalArgumentException(
          "must be a path such as /health, http://host:port/path, or off");
    }
    Address address =
        Optional.ofNullable(target.group(1))
            .map(Address::parse)
            .or(() -> application)
            .orElseThrow(
                () -> new IllegalArgumentException("needs --proxy-to, or http://host:port/path"));
    return new HealthConfig(address, Optional.ofNullable(target.group(2)), timeout, startup);
  }

  private static Duration time(String text) {
    Duration time = Durations.parse(text);
    if (time.toSeconds() < 1 || time.compareTo(LONGEST) > 0) {
      throw new IllegalArgumentException("must be from 1s to 24h");
    }
    return time;
  }
}
