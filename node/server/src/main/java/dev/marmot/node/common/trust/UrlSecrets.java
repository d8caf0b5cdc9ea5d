package dev.marmot.node.common.trust;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds credentials in URLs, so that they are refused or kept out of logs. Pure functions. */
public final class UrlSecrets {
  private static final String MASK = "***";

  /** Settings of rclone, also those that later versions may add. */
  private static final Pattern SECRET_NAME =
      Pattern.compile(".*(secret|pass|token|pem|key|credential|signature).*");

  private static final Pattern PUBLIC_NAME =
      Pattern.compile(
          ".*(_file|_id|_md5|_command)|pubkey|key_use_agent|key_exchange|(pin_)?host_key\\w*"
              + "|bypass_governance_retention");

  private static final Pattern SECRET_HEADER =
      Pattern.compile("(?is).*(auth|cookie|token|key|secret).*");

  /** A password may contain any character, so it reaches to the last {@code @}. */
  private static final Pattern PASSWORD =
      Pattern.compile("(?i)(://[^\\s:/\\[]*?(?::|%3A))(?![0-9]+/)[^\\s\"]*@");

  private static final Pattern TOKEN = Pattern.compile("(?i)((?:nats|tls|https?)://)[^\\s/@:\"]+@");

  /** It ends where the next sink of a list begins. */
  private static final Pattern QUERY =
      Pattern.compile(
          "(?i)((?:nats|tls|https?)://[^\\s?\"]*\\?)(?:(?!,[\\w-]+\\s+\\w+:)[^\\s\"])++");

  private static final Pattern SETTING =
      Pattern.compile("([?&,])([\\w%-]+)=((?:(?!,[\\w-]+=)[^&\"])*+)");

  private UrlSecrets() {}

  /** Whether a setting in the URL of a store is a credential, or contains one. */
  public static boolean isSecret(String setting, String value) {
    String name = setting.toLowerCase(Locale.ROOT).replace('-', '_');
    return (SECRET_NAME.matcher(name).matches() && !PUBLIC_NAME.matcher(name).matches())
        || (name.equals("headers") && SECRET_HEADER.matcher(value).matches())
        || (name.matches(".*(url|endpoint|proxy)") && value.matches("(?is).*(@|%40).*"));
  }

  /**
   * The text with each join token, and each credential in a URL, masked. Any query of a webhook
   * counts as one.
   */
  public static String mask(String given) {
    String text = JoinToken.mask(given);
    if (!text.contains("://") && !text.contains("rclone:")) {
      return text;
    }
    String masked = PASSWORD.matcher(text).replaceAll("$1" + MASK + "@");
    masked = TOKEN.matcher(masked).replaceAll("$1" + MASK + "@");
    masked = QUERY.matcher(masked).replaceAll("$1" + MASK);
    return SETTING
        .matcher(masked)
        .replaceAll(
            found ->
                Matcher.quoteReplacement(
                    isSecret(found.group(2), found.group(3))
                        ? found.group(1) + found.group(2) + "=" + MASK
                        : found.group()));
  }

  /** Like {@link URI#create}, but the message of a failure does not repeat the URL. */
  public static URI parse(String text) {
    try {
      return new URI(text);
    } catch (URISyntaxException e) {
      throw new IllegalArgumentException(
          "must have a valid URL: %s at character %d; percent-encode it"
              .formatted(e.getReason(), e.getIndex() + 1));
    }
  }
}
