package dev.marmot.node.upgrade;

import dev.marmot.node.config.NodeConfig;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.upgrade.FileUpgrade;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** The mirrors that earlier formats have left in a node's directory. Immutable. */
record EarlierMirrors(NodeConfig config) {

  /** Up to format 4, the feed and rollbacks each had a mirror, and only the feed's had a spool. */
  void move() throws IOException {
    Path ofFeed = config.raft().directory().resolve("feed/mirror");
    Path rollback = config.raft().directory().resolve("rollback");
    Path used = config.feed().enabled() ? ofFeed : rollback.resolve("mirror");
    if (Files.exists(used)) {
      FileTrees.delete(directory());
      Files.move(used, directory());
    }
    FileTrees.delete(ofFeed);
    FileTrees.delete(rollback);
  }

  /** Converts their tables. */
  void convert() throws IOException {
    if (Files.isDirectory(directory())) {
      try (Stream<Path> files = Files.list(directory())) {
        files
            .filter(file -> file.toString().endsWith(".db"))
            .toList()
            .forEach(FileUpgrade::ofMirror);
      }
    }
  }

  private Path directory() {
    return config.raft().directory().resolve("mirror");
  }
}
