package dev.marmot.node.common.units;

import java.net.URI;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The user, host and port of a URL. {@link URI#getHost} follows RFC 2396, and so is null for the
 * bucket {@code backups.2026} and the container {@code my_app}. Immutable.
 *
 * @param user all before the {@code @}, decoded; empty if there is none
 * @param host an IPv6 address keeps its brackets
 * @param port -1 if there is none
 */
public record UrlAuthority(String user, String host, int port) {
  private static final Pattern TEXT =
      Pattern.compile("(?:(.*)@)?([\\w.-]+|\\[[^]]+])(?::([0-9]{1,5})?)?");

  /** Throws an {@link IllegalArgumentException} if the URL has no host. */
  public static UrlAuthority of(URI url) {
    Matcher parts = TEXT.matcher(Objects.requireNonNullElse(url.getAuthority(), ""));
    if (!parts.matches()) {
      throw new IllegalArgumentException("must have a host name or an IP address after //");
    }
    return new UrlAuthority(
        Objects.requireNonNullElse(parts.group(1), ""),
        parts.group(2),
        parts.group(3) == null ? -1 : Integer.parseInt(parts.group(3)));
  }
}
