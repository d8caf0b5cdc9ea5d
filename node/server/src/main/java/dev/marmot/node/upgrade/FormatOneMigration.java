package dev.marmot.node.upgrade;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.replication.order.StartNumber;
import dev.marmot.node.replication.order.Starts;
import dev.marmot.node.upgrade.Upgrade.Step;
import dev.marmot.proto.v1.FormatOneEpoch;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.OpenedEpochs;
import dev.marmot.raft.file.DurableFile;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.EpochNumber;
import dev.marmot.sqlite.upgrade.FormatOneFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Converts the SQLite file and the directory of a node of format 1 in place. It needs no other
 * node, and it leaves the raft logs as they are, so Raft itself reconciles nodes that stopped at
 * different positions. Each step is atomic, and the next start repeats an interrupted migration
 * from the first step that is still needed. Confined to the starting thread.
 */
final class FormatOneMigration {

  /** Format 1 counted epochs without a drawn part, so they are all below the first count. */
  static final long LAST_EPOCH = EpochNumber.ending(0) - 1;

  private final NodeConfig config;
  private final NodeDirectory directory;

  FormatOneMigration(NodeConfig config, NodeDirectory directory) {
    this.config = config;
    this.directory = directory;
  }

  /** The steps that are still needed, in order. */
  List<Step> steps() throws IOException {
    boolean oldDirectory = isFormatOne(directory.path());
    OptionalLong oldFile = FormatOneFile.identity(config.database());
    List<Step> steps = new ArrayList<>();
    if (oldFile.isPresent()) {
      checkOwn(oldFile.getAsLong(), oldDirectory);
      steps.add(() -> copy().make(config.database(), oldDirectory));
      steps.add(() -> FormatOneFile.convert(config.database()));
    }
    if (oldDirectory) {

      // Only transfers that were under way, in a format that the store would refuse.
      steps.add(() -> FileTrees.delete(directory.snapshots()));
      steps.add(this::convertEpoch);
      steps.add(this::convertIdentity);
      steps.add(this::convertGeneration); // last: it tells the formats apart
    }
    return steps;
  }

  /** Format 1 does not lock its SQLite file, so another node's file may still be in use. */
  private void checkOwn(long file, boolean oldDirectory) throws IOException {
    boolean own =
        oldDirectory && directory.identity().filter(node -> node.getFile() == file).isPresent();
    if (!own && config.raft().join().isEmpty() && !config.raft().adopt()) {
      throw new IOException(
          cannot()
              + ("%s has format 1, and %s is not the directory that it was used with; give the"
                      + " node-id, db-path and raft-path of the previous version, or start with"
                      + " --join if the directory is lost, or with --adopt if the file was replaced")
                  .formatted(config.database(), directory.path()));
    }
  }

  private String cannot() {
    return "cannot start node %d: ".formatted(config.self().value());
  }

  private FormatOneCopy copy() {
    return new FormatOneCopy(directory.path());
  }

  /** Whether a node's directory has format 1, in which a start has no random part. */
  static boolean isFormatOne(Path directory) throws IOException {
    Path generation = directory.resolve("generation");
    return NodeDirectory.hasIdentity(directory)
        && Files.exists(generation)
        && Files.readString(generation).matches("[0-9]+");
  }

  /** Format 1 kept only the newest epoch, so none of its epochs can prove an older directory. */
  private void convertEpoch() throws IOException {
    Path file = directory.path().resolve("epoch");
    FormatOneEpoch old =
        Files.exists(file)
            ? FormatOneEpoch.parseFrom(Files.readAllBytes(file))
            : FormatOneEpoch.getDefaultInstance();
    if (old.getFormat() == 1) {
      OpenedEpochs.Builder epochs =
          OpenedEpochs.newBuilder().setFormat(3).setSince(LAST_EPOCH).addOpened(old.getEpoch());
      DurableFile.write(file, epochs.build().toByteArray());
    }
  }

  private void convertIdentity() throws IOException {
    NodeIdentity old = directory.identity().orElseThrow();
    directory.identity(old.toBuilder().setFromFormatOne(true).build());
  }

  /** Format 1 numbered the file first, so after a crash the file is one start ahead. */
  private void convertGeneration() throws IOException {
    Path file = directory.path().resolve("generation");
    long last = Long.parseLong(Files.readString(file));
    Starts starts =
        new Starts(
            Optional.of(new StartNumber(last, 0)), Optional.of(new StartNumber(last + 1, 0)));
    DurableFile.write(file, starts.toString().getBytes(StandardCharsets.UTF_8));
  }
}
