package dev.marmot.node.backup.store;

import dev.marmot.node.common.trust.UrlSecrets;
import dev.marmot.node.common.units.UrlAuthority;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/**
 * The URL of a store in the words of rclone. Immutable.
 *
 * @param url as it was given
 * @param backend rclone's name for the protocol; empty for a remote of its own configuration
 * @param settings of that backend
 */
record RcloneRemote(String url, String backend, String path, Map<String, String> settings) {
  private static final String CONFIGURED = "rclone:";

  /** Throws an {@link IllegalArgumentException} with the reason. */
  static RcloneRemote of(String text) {
    if (text.matches(CONFIGURED + "\\w[\\w-]*:.+")) {
      return new RcloneRemote(text, "", text.substring(CONFIGURED.length()), Map.of());
    }
    URI url = UrlSecrets.parse(text);

    if (!String.valueOf(url.getScheme()).matches("s3|sftp|webdavs?")
        || url.getAuthority() == null) {
      throw new IllegalArgumentException(
          "must be a directory, s3://BUCKET/PATH, sftp://USER@HOST/PATH, webdavs://USER@HOST/PATH or rclone:REMOTE:PATH");
    }
    Map<String, String> given = query(url);
    UrlAuthority server = UrlAuthority.of(url);
    if (server.user().contains(":")) {
      throw new IllegalArgumentException(
          "must have no secret in it: set "
              + (url.getScheme().equals("s3")
                  ? "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
                  : Rclone.PASSWORD));
    }
    RcloneRemote remote = of(url, server, new HashMap<>(given));
    given.forEach(remote::refuseSecret);
    return remote;
  }

  /** A URL shows in the process list, in logs and in the status. */
  private void refuseSecret(String setting, String value) {
    if (UrlSecrets.isSecret(setting, value)) {
      String place =
          switch (setting) {
            case "pass" -> Rclone.PASSWORD;
            case "secret_access_key" -> "AWS_SECRET_ACCESS_KEY";
            case "session_token" -> "AWS_SESSION_TOKEN";
            default -> variable(setting);
          };
      throw new IllegalArgumentException(
          "must have no secret in it: set %s in place of %s".formatted(place, setting));
    }
  }

  /** What is given counts more than what is usual. */
  private static RcloneRemote of(URI url, UrlAuthority server, Map<String, String> given) {
    String user = server.user();
    String text = url.toString();
    String port = server.port() < 0 ? "" : ":" + server.port();
    RcloneRemote usual =
        switch (url.getScheme()) {
          case "s3" ->
              new RcloneRemote(
                  text,
                  "s3",
                  server.host() + url.getPath(),
                  Map.of(
                      "env_auth",
                      "true",
                      "no_check_bucket",
                      "true",
                      "provider",
                      given.containsKey("endpoint") ? "Other" : "AWS"));
          case "sftp" ->
              new RcloneRemote(
                  text,
                  "sftp",
                  url.getPath().replaceFirst("^/~/*$", ".").replaceFirst("^/~/+", ""),
                  Map.of(
                      "host",
                      server.host(),
                      "port",
                      port.isEmpty() ? "22" : port.substring(1),
                      "user",
                      user,
                      "known_hosts_file",
                      "~/.ssh/known_hosts",
                      "disable_hashcheck",
                      "true",
                      "shell_type",
                      "none"));
          default ->
              new RcloneRemote(
                  text,
                  "webdav",
                  url.getPath(),
                  Map.of(
                      "url",
                      url.getScheme().replace("webdav", "http") + "://" + server.host() + port,
                      "user",
                      user));
        };
    usual.settings().forEach(given::putIfAbsent);
    return new RcloneRemote(
        text, usual.backend(), ":" + usual.backend() + ":" + usual.path(), Map.copyOf(given));
  }

  private static Map<String, String> query(URI url) {
    Map<String, String> settings = new HashMap<>();
    if (url.getQuery() != null) {
      for (String setting : url.getRawQuery().split("&", -1)) {
        String[] pair = setting.split("=", 2);
        if (pair.length < 2) {
          throw new IllegalArgumentException(
              "must have its settings as in ?region=eu-west-1&acl=private");
        }
        settings.put(decode(pair[0]).replace('-', '_').toLowerCase(Locale.ROOT), decode(pair[1]));
      }
    }
    return settings;
  }

  private static String decode(String text) {
    return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  /** A remote of rclone's own configuration can have any backend. */
  boolean mayBeS3() {
    return backend.isEmpty() || backend.equals("s3");
  }

  /** Where rclone reads a setting in its environment. */
  String variable(String setting) {
    return ("RCLONE_" + backend + "_" + setting).toUpperCase(Locale.ROOT);
  }

  String file(String name) {
    return (path.endsWith(":") ? path : path.replaceFirst("/?$", "/")) + name;
  }
}
