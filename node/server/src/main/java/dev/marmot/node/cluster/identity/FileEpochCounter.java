package dev.marmot.node.cluster.identity;

import dev.marmot.node.replication.order.EpochCounter;
import dev.marmot.node.replication.order.EpochHistory;
import dev.marmot.proto.v1.OpenedEpochs;
import dev.marmot.raft.file.DurableFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;

/** The epochs of this node as a small file. One thread writes, any may ask. */
final class FileEpochCounter implements EpochCounter {
  private static final int FORMAT = 3;

  private final Path file;
  private final SecureRandom random = new SecureRandom();
  private volatile EpochHistory history;

  private FileEpochCounter(Path file, EpochHistory history) {
    this.file = file;
    this.history = history;
  }

  static FileEpochCounter open(Path file) throws IOException {
    OpenedEpochs stored = read(file);
    return new FileEpochCounter(file, new EpochHistory(stored.getSince(), stored.getOpenedList()));
  }

  private static OpenedEpochs read(Path file) throws IOException {
    if (!Files.exists(file)) {
      return OpenedEpochs.getDefaultInstance();
    }
    try {
      OpenedEpochs stored = OpenedEpochs.parseFrom(Files.readAllBytes(file));
      if (stored.getFormat() == 0 || stored.getFormat() > FORMAT) {
        throw new IOException(
            "it has format %d, this version reads up to %d".formatted(stored.getFormat(), FORMAT));
      }
      return stored;
    } catch (IOException e) {
      throw new IOException(
          "cannot read the epochs of this node in %s: %s; set the raft directory aside and start"
                  .formatted(file, e.getMessage())
              + " with --join, --replace and the raft address of another member",
          e);
    }
  }

  @Override
  public long load() {
    return history.newest();
  }

  @Override
  public void store(long epoch) {
    keep(history.with(epoch));
  }

  @Override
  public int draw() {
    int drawn = 0;
    while (drawn == 0) {
      drawn = random.nextInt();
    }
    return drawn;
  }

  @Override
  public void settled(long epoch) {
    EpochHistory settled = history.settled(epoch);
    if (!settled.equals(history)) {
      keep(settled);
    }
  }

  @Override
  public boolean hasOpened(long epoch) {
    return history.opened().contains(epoch);
  }

  @Override
  public boolean isForeign(long epoch) {
    return history.isForeign(epoch);
  }

  void keep(EpochHistory changed) {
    try {
      DurableFile.write(
          file,
          OpenedEpochs.newBuilder()
              .setFormat(FORMAT)
              .setSince(changed.since())
              .addAllOpened(changed.opened())
              .build()
              .toByteArray());
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot write the epochs of this node to %s: %s; free space or fix the permissions"
              .formatted(file, e.getMessage()),
          e);
    }
    history = changed;
  }
}
