package dev.marmot.node.backup.store;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/** As much of a versioned S3 bucket as rclone needs. It ignores Content-MD5. Thread-safe. */
final class FakeBucket implements AutoCloseable {
  private static final int PAGE = 150;
  private static final String ROOT = "/bucket/";

  /** A delete marker has no content. */
  private record Version(int id, Optional<byte[]> content) {}

  private final HttpServer server;

  /** By key, the newest first. */
  private final Map<String, List<Version>> objects = new TreeMap<>();

  private int nextId;
  private boolean kms;
  private int damagedUploads;
  private Predicate<String> refused = request -> false;
  private int refusal;

  FakeBucket(HttpServer server) {
    this.server = server;
    var unused = server.createContext("/", this::answer);
    server.start();
  }

  int port() {
    return server.getAddress().getPort();
  }

  /** From now on, an ETag is no MD5. */
  synchronized void encrypt() {
    kms = true;
  }

  synchronized void damage(int uploads) {
    damagedUploads = uploads;
  }

  /** Answers with an error status where the method and URL, with a blank between them, match. */
  synchronized void refuse(int status, Predicate<String> requests) {
    refusal = status;
    refused = requests;
  }

  synchronized void put(String key, byte[] content) {
    add(key, Optional.of(content));
  }

  /** The key of each version; that of a delete marker ends with "deleted". */
  synchronized List<String> versions() {
    List<String> all = new ArrayList<>();
    objects.forEach(
        (key, versions) ->
            versions.forEach(it -> all.add(it.content().isPresent() ? key : key + " deleted")));
    return all;
  }

  private void add(String key, Optional<byte[]> content) {
    objects.computeIfAbsent(key, it -> new ArrayList<>()).add(0, new Version(++nextId, content));
  }

  private Optional<byte[]> current(String key) {
    return objects.getOrDefault(key, List.of()).stream().findFirst().flatMap(Version::content);
  }

  private synchronized void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      String method = exchange.getRequestMethod();
      String path = exchange.getRequestURI().getPath();
      String key = path.substring(Math.min(path.length(), ROOT.length()));
      Map<String, String> query = new HashMap<>();
      for (String pair : String.valueOf(exchange.getRequestURI().getRawQuery()).split("&", -1)) {
        String[] both = (pair + "=").split("=", -1);
        query.put(both[0], URLDecoder.decode(both[1], StandardCharsets.UTF_8));
      }
      if (refused.test(method + " " + exchange.getRequestURI())) {
        exchange.sendResponseHeaders(refusal, -1);
      } else if (key.isEmpty()) {
        send(exchange, describe(query).getBytes(StandardCharsets.UTF_8));
      } else if (method.equals("DELETE")) {
        delete(key, Optional.ofNullable(query.get("versionId")));
        exchange.sendResponseHeaders(204, -1);
      } else {
        if (method.equals("PUT")) {
          if (damagedUploads-- > 0) {
            body[0] ^= 1;
          }
          put(key, body);
        }
        serve(exchange, current(key));
      }
    }
  }

  private void delete(String key, Optional<String> version) {
    if (version.isPresent()) {
      objects
          .getOrDefault(key, new ArrayList<>())
          .removeIf(it -> version.get().equals("" + it.id()));
    } else {
      add(key, Optional.empty());
    }
  }

  private void serve(HttpExchange exchange, Optional<byte[]> content) throws IOException {
    if (content.isEmpty()) {
      exchange.sendResponseHeaders(404, -1);
      return;
    }
    exchange.getResponseHeaders().set("ETag", etag(content.get()));
    exchange.getResponseHeaders().set("Last-Modified", "Wed, 01 Jan 2020 00:00:00 GMT");
    if (exchange.getRequestMethod().equals("GET")) {
      send(exchange, content.get());
    } else {
      exchange.getResponseHeaders().set("Content-Length", "" + content.get().length);
      exchange.sendResponseHeaders(200, -1);
    }
  }

  private static void send(HttpExchange exchange, byte[] body) throws IOException {
    exchange.sendResponseHeaders(200, body.length);
    exchange.getResponseBody().write(body);
  }

  private String etag(byte[] content) {
    try {
      byte[] hashed = Arrays.copyOf(content, content.length + (kms ? 1 : 0));
      return '"' + HexFormat.of().formatHex(MessageDigest.getInstance("MD5").digest(hashed)) + '"';
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError(e);
    }
  }

  private String describe(Map<String, String> query) {
    if (query.containsKey("versioning")) {
      return "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    }
    boolean versions = query.containsKey("versions");
    String prefix = query.getOrDefault("prefix", "");
    Set<String> folders = new TreeSet<>();
    StringBuilder xml = new StringBuilder();
    int listed = 0;
    for (Map.Entry<String, List<Version>> object : objects.entrySet()) {
      String key = object.getKey();
      int slash = key.indexOf('/', prefix.length());
      if (!key.startsWith(prefix)
          || key.compareTo(query.getOrDefault("marker", "")) <= 0
          || (!versions && current(key).isEmpty())) {
        continue;
      }
      if (slash >= 0 && "/".equals(query.get("delimiter"))) {
        folders.add(key.substring(0, slash + 1));
        continue;
      }
      for (int i = 0; i < (versions ? object.getValue().size() : 1); i++) {
        xml.append(entry(key, object.getValue().get(i), i == 0, versions));
      }
      if (++listed == PAGE) {
        xml.append("<NextMarker>%s</NextMarker>".formatted(key));
        break;
      }
    }
    folders.forEach(
        it -> xml.append("<CommonPrefixes><Prefix>%s</Prefix></CommonPrefixes>".formatted(it)));
    return "<%s><IsTruncated>%s</IsTruncated>%s</%1$s>"
        .formatted(versions ? "ListVersionsResult" : "ListBucketResult", listed == PAGE, xml);
  }

  private static String entry(String key, Version version, boolean latest, boolean versions) {
    String kind = version.content().isPresent() ? "Version" : "DeleteMarker";
    return "<%s><Key>%s</Key><VersionId>%d</VersionId><IsLatest>%s</IsLatest><Size>%d</Size><LastModified>%s</LastModified></%1$s>"
        .formatted(
            versions ? kind : "Contents",
            key,
            version.id(),
            latest,
            version.content().map(it -> it.length).orElse(0),
            Instant.ofEpochSecond(1_600_000_000L + version.id()));
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
