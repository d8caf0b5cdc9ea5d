package dev.marmot.node.cluster.snapshot;

import dev.marmot.proto.v1.SnapshotBlock;
import dev.marmot.proto.v1.SnapshotBlockRequest;
import dev.marmot.proto.v1.SnapshotManifest;
import dev.marmot.proto.v1.SnapshotReply;
import dev.marmot.proto.v1.SnapshotRequest;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A copy of this node's file that other members fetch in the blocks of a snapshot. Thread-safe. */
public final class OfferedCopy implements AutoCloseable {
  private static final String PREFIX = "merge-";

  private static final PeerMethod<SnapshotRequest, SnapshotReply> OPEN =
      new PeerMethod<>(
          PREFIX + SnapshotDonor.OPEN.name(), SnapshotRequest.parser(), SnapshotReply.parser());
  private static final PeerMethod<SnapshotBlockRequest, SnapshotBlock> BLOCK =
      new PeerMethod<>(
          PREFIX + SnapshotDonor.BLOCK.name(),
          SnapshotBlockRequest.parser(),
          SnapshotBlock.parser());

  private record Offer(SnapshotManifest manifest, FileChannel file) {}

  private final int self;
  private volatile @Nullable Offer offer;

  public OfferedCopy(int self) {
    this.self = self;
  }

  /** Brings the copy that a node offers into a directory. */
  public static Path fetch(PeerMethod.Callee node, Path directory)
      throws IOException, InterruptedException {
    PeerMethod.Callee offering =
        (method, request, timeout) -> node.call(PREFIX + method, request, timeout);
    return new SnapshotFetch(offering, directory, SnapshotFetch.Start.EMPTY)
        .download(-1, Duration.ZERO);
  }

  /** Offers a file that nobody has open. */
  public void offer(Path copy) throws IOException {
    close();
    FileChannel file = FileChannel.open(copy, StandardOpenOption.READ);
    try {
      offer =
          new Offer(
              SnapshotManifest.newBuilder()
                  .setFormat(1)
                  .setId(UUID.randomUUID().toString())
                  .setDonor(self)
                  .setSize(file.size())
                  .setBlockSize(Blocks.SIZE)
                  .addAllBlockChecksums(Blocks.checksums(file))
                  .build(),
              file);
    } catch (IOException e) {
      file.close();
      throw e;
    }
  }

  /** What this node answers. */
  public Map<String, PeerHandler> handlers() {
    return Map.ofEntries(
        OPEN.atOnce(
            request -> SnapshotReply.newBuilder().setManifest(current().manifest()).build()),
        BLOCK.atOnce(this::block));
  }

  private Offer current() {
    Offer now = offer;
    if (now == null) {
      throw new IllegalStateException("node %d offers no copy of its file now".formatted(self));
    }
    return now;
  }

  /** The receiver's checksums refuse a block of a newer copy that differs. */
  private SnapshotBlock block(SnapshotBlockRequest request) {
    try {
      return Blocks.pack(request.getNumber(), Blocks.read(current().file(), request.getNumber()));
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  /** Withdraws the offer. */
  @Override
  public void close() throws IOException {
    Offer old = offer;
    offer = null;
    if (old != null) {
      old.file().close();
    }
  }
}
