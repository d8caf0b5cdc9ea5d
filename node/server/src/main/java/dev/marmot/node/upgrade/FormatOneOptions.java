package dev.marmot.node.upgrade;

import dev.marmot.node.common.units.Booleans;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.proto.v1.NodeIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The options whose defaults were different in format 1. Releases up to 1.2.0 kept those defaults
 * for a node that they had upgraded, in a file of its directory. Pure functions.
 */
final class FormatOneOptions {
  private static final int PORT = 8160;

  private FormatOneOptions() {}

  /** Exists in the directory of a node that has kept the defaults. */
  static Path keptIn(Path directory) {
    return directory.resolve("defaults");
  }

  /** Refuses options that would mean something else than they did, and names those to add. */
  static void check(NodeConfig config, NodeIdentity stored) throws IOException {
    Map<String, String> given = config.options();
    boolean joins = given.containsKey("join") || Booleans.isTrue(given.getOrDefault("follow", ""));
    List<String> missing = new ArrayList<>();
    if (!joins && !given.containsKey("shards") && config.raft().shards() != stored.getShards()) {
      missing.add("--shards " + stored.getShards());
    }
    boolean addressed = given.containsKey("bootstrap") || given.containsKey("advertise");
    if (!given.containsKey("bind") && (joins || !addressed)) {
      missing.add("--bind " + (joins ? "0.0.0.0:" : "127.0.0.1:") + PORT);
    }
    if (!missing.isEmpty()) {
      throw new IOException(
          ("cannot upgrade node %d: it relies on defaults of the first release, which have changed;"
                  + " nothing was converted; add %s to its options, and start it again")
              .formatted(config.self().value(), String.join(" ", missing)));
    }
  }
}
