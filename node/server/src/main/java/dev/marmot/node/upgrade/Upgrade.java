package dev.marmot.node.upgrade;

import static dev.marmot.raft.PeerIdentity.FORMAT;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.OpenedEpochs;
import dev.marmot.raft.file.DurableFile;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.upgrade.FileUpgrade;
import dev.marmot.sqlite.upgrade.MergeUpgrade;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts the stored data of a node to this version's format, before anything else reads it. It
 * needs no other node. Confined to the starting thread.
 *
 * <p>The identity gets the new format first, so that older releases refuse the directory, and it
 * names the former one until the last step. A start after a kill or a full disk therefore repeats
 * the steps, each of which is atomic and does nothing the second time.
 */
public final class Upgrade {
  private static final Logger log = LoggerFactory.getLogger(Upgrade.class);

  private final NodeConfig config;
  private final NodeDirectory directory;

  /** The format that the directory had before this upgrade; the present one if it is new. */
  private final int former;

  /** One durable change. */
  @FunctionalInterface
  interface Step {
    void run() throws IOException;
  }

  /** Changes nothing; refuses a directory of a newer format. */
  public Upgrade(NodeConfig config, NodeDirectory directory) throws IOException {
    this.config = config;
    this.directory = directory;
    this.former = formerFormat(directory);
  }

  private int formerFormat(NodeDirectory of) throws IOException {
    Optional<NodeIdentity> stored = of.identity();
    int recorded = stored.map(NodeIdentity::getFormat).orElse(FORMAT);
    if (recorded > FORMAT) {
      throw new IOException(
          ("cannot start node %d: %s has format %d, and this version reads up to format %d; start"
                  + " it with the version that has upgraded it")
              .formatted(config.self().value(), of.path(), recorded, FORMAT));
    }
    int unfinished = stored.map(NodeIdentity::getUpgradingFrom).orElse(0);
    if (unfinished != 0) {
      return unfinished;
    }
    // Formats 1 and 2 both recorded 1.
    return FormatOneMigration.isFormatOne(of.path()) ? 1 : Math.max(recorded, 2);
  }

  /** Changes nothing if the node has this version's format. */
  public void run(Consumer<String> progress) throws IOException {
    List<Step> steps = steps();
    if (former < FORMAT) {
      progress.accept("upgrading to format " + FORMAT);
      log.atInfo()
          .addKeyValue("from", former)
          .addKeyValue("to", FORMAT)
          .log("upgrading the format");
    }
    for (Step step : steps) {
      step.run();
    }
    if (former < FORMAT) {
      log.atInfo().addKeyValue("format", FORMAT).log("format upgraded");
    }
  }

  /** The steps that may still be needed, in order. Refuses what it cannot upgrade. */
  List<Step> steps() throws IOException {
    // The file can be older than the directory, after --join or --adopt, so it speaks for itself.
    List<Step> steps = new ArrayList<>();
    if (hasDatabase()) {
      steps.addAll(new FormatOneMigration(config, directory).steps());
      steps.add(() -> FileUpgrade.run(database()));
    }
    if (former == FORMAT) {
      return steps;
    }
    Path keptDefaults = FormatOneOptions.keptIn(directory.path());
    if (former == 1 || Files.exists(keptDefaults)) {
      FormatOneOptions.check(config, directory.identity().orElseThrow());
    }
    // Format 1 records that it is over by itself, and its copy needs the identity as it was.
    int first = FormatOneMigration.isFormatOne(directory.path()) ? steps.size() : 0;
    steps.addAll(
        first,
        List.of(
            () -> record(former),
            this::markEpochs,
            () -> FileUpgrade.ofManifest(directory.path().resolve("manifest.db"))));
    steps.add(() -> FileTrees.delete(keptDefaults));
    if (hasDatabase()) {
      steps.add(new EarlierMirrors(config)::move);
      steps.add(new EarlierMirrors(config)::convert);
      steps.add(() -> MergeUpgrade.ofDatabase(database()));
    }
    steps.add(() -> record(0));
    return steps;
  }

  private Path database() throws IOException {
    return NodeDirectory.placeholder(directory.path(), config.database()).holder();
  }

  private boolean hasDatabase() {
    return !config.witness() && !config.replicatesDirectory();
  }

  /** Format 2 checks only this number before it opens the SQLite file. The fields are the same. */
  private void markEpochs() throws IOException {
    Path file = directory.path().resolve("epoch");
    if (Files.exists(file)) {
      OpenedEpochs epochs = OpenedEpochs.parseFrom(Files.readAllBytes(file));
      if (epochs.getFormat() == 2) {
        DurableFile.write(file, epochs.toBuilder().setFormat(3).build().toByteArray());
      }
    }
  }

  private void record(int upgradingFrom) throws IOException {
    NodeIdentity stored = directory.identity().orElseThrow();
    directory.identity(
        stored.toBuilder().setFormat(FORMAT).setUpgradingFrom(upgradingFrom).build());
  }
}
