package dev.marmot.node.archive;

import java.net.URI;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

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
    URI url = URI.create(text);
    String user = Objects.requireNonNullElse(url.getUserInfo(), "");
    if (!url.getScheme().matches("s3|sftp|webdavs?") || url.getHost() == null) {
      throw new IllegalArgumentException(
          "must be a directory, s3://BUCKET/PATH, sftp://USER@HOST/PATH, webdavs://USER@HOST/PATH or rclone:REMOTE:PATH");
    }
    Map<String, String> given = query(url);
    if (user.contains(":")
        || given.keySet().stream().anyMatch(name -> name.matches(".*(secret|pass|token|pem).*"))) {
      throw new IllegalArgumentException(
          "must have no secret in it: set AWS_SECRET_ACCESS_KEY or " + RcloneStore.PASSWORD);
    }
    return of(url, user, given);
  }

  /** What is given counts more than what is usual. */
  private static RcloneRemote of(URI url, String user, Map<String, String> given) {
    String text = url.toString();
    String port = url.getPort() < 0 ? "" : ":" + url.getPort();
    RcloneRemote usual =
        switch (url.getScheme()) {
          case "s3" ->
              new RcloneRemote(
                  text,
                  "s3",
                  url.getHost() + url.getPath(),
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
                  url.getPath(),
                  Map.of(
                      "host",
                      url.getHost(),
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
                      url.getScheme().replace("webdav", "http") + "://" + url.getHost() + port,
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
      for (String setting : url.getQuery().split("&", -1)) {
        String[] pair = setting.split("=", 2);
        if (pair.length < 2) {
          throw new IllegalArgumentException(
              "must have its settings as in ?region=eu-west-1&acl=private");
        }
        settings.put(pair[0].replace('-', '_'), pair[1]);
      }
    }
    return settings;
  }

  /** Where rclone reads a setting in its environment. */
  String variable(String setting) {
    return ("RCLONE_" + backend + "_" + setting).toUpperCase(Locale.ROOT);
  }

  String file(String name) {
    return path.replaceFirst("/?$", "/") + name;
  }
}
