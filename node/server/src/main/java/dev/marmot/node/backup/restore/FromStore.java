package dev.marmot.node.backup.restore;

import dev.marmot.directory.RestoreTarget;
import dev.marmot.node.backup.feed.TurnDealer;
import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.backup.store.RestorePoint;
import dev.marmot.node.backup.store.Retrieval;
import dev.marmot.node.cluster.discovery.RollCall;
import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.proto.v1.RollReply;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What {@code --restore-from} does where there is no data. Confined to the starting thread. */
public record FromStore(NodeConfig config, Consumer<String> progress) {
  private static final Logger log = LoggerFactory.getLogger(FromStore.class);

  /**
   * A node that begins a cluster gets the newest state. The founders compare their files as always.
   */
  public void restore() throws IOException {
    Optional<Archive> archive = config.feed().restoreFrom();
    if (archive.isPresent()
        && config.raft().join().isEmpty()
        && (config.replicatesDirectory()
            ? RestoreTarget.isEmpty(config.database())
            : !Files.exists(config.database()))
        && !NodeDirectory.hasIdentity(config.raft().directory())) {
      Retrieval retrieval = new Retrieval(archive.get(), progress);
      RestorePoint point = retrieval.choose(point(config.options()), config.raft().directory());
      if (retrieval.holdsDirectory(point) != config.replicatesDirectory()) {
        throw new IOException(
            "cannot restore from %s: its cluster ran with --%s; give this node that option too"
                .formatted(archive.get().store(), Identities.mode(!config.replicatesDirectory())));
      }
      TurnDealer.continueHistory(config, retrieval.base(point).history());
      Retrieval.Restored done = retrieval.restore(point, config.database());
      done.warnings()
          .forEach(it -> log.atWarn().addKeyValue("reason", it).log("restored data may be old"));
      log.atInfo()
          .addKeyValue("history", done.snapshot().history())
          .addKeyValue("position", done.position())
          .addKeyValue("time", done.time())
          .log("database restored");
    }
  }

  /** What a node with these options restores. */
  public static RestorePoint point(Map<String, String> options) {
    return Optional.ofNullable(options.get("restore-history"))
        .map(String::strip)
        .filter(name -> !name.isEmpty())
        .map(RestorePoint.NEWEST::in)
        .orElse(RestorePoint.NEWEST);
  }

  /**
   * A node that joins gets the newest snapshot of this life of the cluster, and the rest from the
   * members.
   *
   * @param directory where it is kept while it comes
   * @return false when a member has to give one
   */
  public boolean bring(List<Address> members, Path directory) throws IOException {
    Optional<Archive> archive = config.feed().restoreFrom();
    if (archive.isEmpty()) {
      return false;
    }
    Path file = Files.createDirectories(directory).resolve("from-store.db");
    try {
      Files.deleteIfExists(file);
      String history =
          RollCall.ask(config, members).answers().stream()
              .map(RollReply::getHistory)
              .filter(name -> !name.isEmpty())
              .findFirst()
              .orElseThrow(() -> new IOException("no member knows of a snapshot store"));
      new Retrieval(archive.get(), progress).fetch(history, file).place(config.database());
      log.atInfo().addKeyValue("store", archive.get().store()).log("snapshot taken from the store");
      return true;
    } catch (IOException | SqliteReplicationException e) {
      log.atWarn().addKeyValue("reason", e.getMessage()).log("no snapshot from the store");
      return false;
    } finally {
      Files.deleteIfExists(file);
    }
  }
}
