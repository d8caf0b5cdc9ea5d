package dev.marmot.node.config;

import dev.marmot.node.units.Booleans;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.raft.file.DurableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The defaults of format 1, which a node from that release keeps so that its command line keeps its
 * meaning. They are {@code name=value} lines in the file {@code defaults} of its directory.
 * Immutable.
 */
public final class KeptDefaults {
  static final KeptDefaults NONE = new KeptDefaults(Map.of());

  /** The warning while a node relies on the kept default of {@code insecure}. */
  static final String UNAUTHENTICATED =
      "this node was upgraded from a version without authentication, so any client that reaches"
          + " its raft port can read and change every row; stop all nodes and start them with"
          + " cluster-secret-file, or with tls-cert, tls-key and tls-ca, or give insecure in a"
          + " network that you trust";

  private static final String FILE = "defaults";

  private final Map<String, String> values;

  private KeptDefaults(Map<String, String> values) {
    this.values = Map.copyOf(values);
  }

  /** Whether a node's directory has format 1, in which a start has no random part. */
  public static boolean isFormatOne(Path directory) throws IOException {
    Path generation = directory.resolve("generation");
    return Files.exists(directory.resolve("identity"))
        && Files.exists(generation)
        && Files.readString(generation).matches("[0-9]+");
  }

  /** The defaults of the node with this directory, before and after its migration. */
  public static KeptDefaults read(Path directory) throws IOException {
    if (Files.exists(directory.resolve(FILE))) {
      Map<String, String> values = new HashMap<>();
      for (String line : Files.readAllLines(directory.resolve(FILE))) {
        int at = line.indexOf('=');
        if (at < 0) {
          throw new IOException("a line of the file " + FILE + " is not name=value: " + line);
        }
        values.put(line.substring(0, at), line.substring(at + 1));
      }
      return new KeptDefaults(values);
    }
    if (!isFormatOne(directory)) {
      return NONE;
    }
    int shards =
        NodeIdentity.parseFrom(Files.readAllBytes(directory.resolve("identity"))).getShards();
    return new KeptDefaults(
        Map.of("shards", "" + shards, "port", "8160", "replicate-schema", "off", "insecure", "1"));
  }

  /**
   * Stores the defaults that the node still relies on. One that has started with authentication, or
   * with schema replication, never falls back to running without it.
   */
  public void store(NodeConfig config) throws IOException {
    Map<String, String> kept = new TreeMap<>(values);
    if (config.security().trust().asksForProof()) {
      kept.remove("insecure");
    }
    if (config.replication().schema().replicates()) {
      kept.remove("replicate-schema");
    }
    Path file = config.raft().directory().resolve(FILE);
    if (!kept.equals(values) || (!kept.isEmpty() && !Files.exists(file))) {
      String text =
          kept.entrySet().stream().map(entry -> entry + "\n").collect(Collectors.joining());
      DurableFile.write(file, text.getBytes(StandardCharsets.UTF_8));
    }
  }

  /** Whether the node may listen beyond loopback without authentication and without the flag. */
  boolean insecure() {
    return values.containsKey("insecure");
  }

  /** The given options, with the kept default of each one that is absent. */
  Map<String, String> complete(Map<String, String> given) {
    Map<String, String> options = new HashMap<>(values);
    options.remove("insecure");
    String port = options.remove("port");
    boolean joins = given.containsKey("join") || Booleans.isTrue(given.getOrDefault("follow", ""));
    if (port != null && joins) {
      options.put("bind", "0.0.0.0:" + port);
    } else if (port != null && !given.containsKey("bootstrap") && !given.containsKey("advertise")) {
      options.put("bind", "127.0.0.1:" + port);
    }
    options.putAll(given);
    return options;
  }

  /** Whether the node is from format 1. */
  boolean any() {
    return !values.isEmpty();
  }
}
