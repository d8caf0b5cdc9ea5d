package dev.marmot.node.upgrade;

import dev.marmot.node.config.KeptDefaults;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.format.ClusterFormat;
import dev.marmot.node.identity.NodeDirectory;
import dev.marmot.node.replication.order.EpochNumber;
import dev.marmot.node.replication.order.StartNumber;
import dev.marmot.node.replication.order.Starts;
import dev.marmot.proto.v1.FormatOneEpoch;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.OpenedEpochs;
import dev.marmot.raft.file.DurableFile;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.upgrade.FormatOneFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts the SQLite file and the directory of a node of format 1 in place. It needs no other
 * node, and it leaves the raft logs as they are, so Raft itself reconciles nodes that stopped at
 * different positions. Each step is atomic, and the next start repeats an interrupted migration
 * from the first step that is still needed. Confined to the starting thread.
 */
public final class FormatOneMigration {
  private static final Logger log = LoggerFactory.getLogger(FormatOneMigration.class);

  private final NodeConfig config;
  private final NodeDirectory directory;

  /** One durable change. */
  @FunctionalInterface
  interface Step {
    void run() throws IOException;
  }

  public FormatOneMigration(NodeConfig config, NodeDirectory directory) {
    this.config = config;
    this.directory = directory;
  }

  /** Migrates what has format 1, and refuses a directory of a format that is too new. */
  public void run(Consumer<String> progress) throws IOException {
    int format = directory.identity().map(NodeIdentity::getFormat).orElse(0);
    Optional<String> tooNew =
        ClusterFormat.refusal(config.self().value(), ClusterFormat.SUPPORTED, format);
    if (tooNew.isPresent()) {
      throw new IOException(cannot() + tooNew.get());
    }
    List<Step> steps = steps();
    if (steps.isEmpty()) {
      keepDefaults();
      return;
    }
    progress.accept("migrating from format 1");
    log.atInfo().addKeyValue("copy", copy().path()).log("migrating from format 1");
    for (Step step : steps) {
      step.run();
    }
    log.atInfo().log("migrated from format 1");
  }

  /** The steps that are still needed, in order. */
  List<Step> steps() throws IOException {
    boolean oldDirectory = KeptDefaults.isFormatOne(directory.path());
    OptionalLong oldFile = FormatOneFile.identity(config.database());
    List<Step> steps = new ArrayList<>();
    if (oldFile.isPresent()) {
      checkOwn(oldFile.getAsLong(), oldDirectory);
      steps.add(() -> copy().make(config.database(), oldDirectory));
      steps.add(() -> FormatOneFile.convert(config.database()));
    }
    if (oldDirectory) {
      steps.add(this::keepDefaults);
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

  private void keepDefaults() throws IOException {
    KeptDefaults.read(directory.path()).store(config);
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
          OpenedEpochs.newBuilder()
              .setFormat(2)
              .setSince(EpochNumber.LAST_OF_FORMAT_ONE)
              .addOpened(old.getEpoch());
      DurableFile.write(file, epochs.build().toByteArray());
    }
  }

  private void convertIdentity() throws IOException {
    NodeIdentity old = directory.identity().orElseThrow();
    directory.identity(
        old.toBuilder().setFormat(ClusterFormat.SUPPORTED).setFromFormatOne(true).build());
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
