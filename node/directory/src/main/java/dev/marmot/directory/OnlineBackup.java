package dev.marmot.directory;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.DirectoryBlocksReply;
import dev.marmot.proto.v1.DirectoryBlocksRequest;
import dev.marmot.proto.v1.FeedPiece;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;

/**
 * Fills a backup while the files change. It copies the blocks that still have the manifest's hash,
 * and follows the order log, whose cuts bring the others. When none is missing, the backup is the
 * directory at one cut. Confined to one thread.
 */
public final class OnlineBackup implements AutoCloseable {
  /** The thread that reads them also confirms responses. */
  private static final int REQUEST_BYTES = 1 << 20;

  private static final int PIECES_PER_STEP = 256;
  private final BackupFile file;
  private final CutCursor cuts;
  private final long least;
  private final Function<DirectoryBlocksRequest, CompletableFuture<DirectoryBlocksReply>> files;
  private final List<BackupFile.Missing> asked = new ArrayList<>();
  private CompletableFuture<DirectoryBlocksReply> answer =
      CompletableFuture.completedFuture(DirectoryBlocksReply.getDefaultInstance());
  private volatile long copied;

  /**
   * @param least the position that the backup has to reach
   */
  OnlineBackup(
      BackupFile file,
      CutCursor cuts,
      long least,
      Function<DirectoryBlocksRequest, CompletableFuture<DirectoryBlocksReply>> files) {
    this.file = file;
    this.cuts = cuts;
    this.least = least;
    this.files = files;
    cuts.skipTo(file.position());
  }

  /** Call before the first step. */
  public void limitTo(PathScope scope) throws IOException {
    file.limitTo(scope);
  }

  /** The next step can go on when this is done. */
  public Future<?> awaited() {
    return answer;
  }

  /** The bytes that it has read from the files. Thread-safe. */
  public long copied() {
    return copied;
  }

  /** Empty until the backup is complete; it is not synced. */
  public Optional<BackupFile.Contents> step() throws IOException {
    if (!answer.isDone()) {
      return Optional.empty();
    }
    receive();
    for (int i = 0; i < PIECES_PER_STEP || !cuts.isBetweenPositions(); i++) {
      Optional<FeedPiece> piece = cuts.next();
      if (piece.isEmpty()) {
        break;
      }
      file.apply(piece.get());
    }
    List<BackupFile.Missing> missing =
        file.missing(asked.stream().reduce((earlier, later) -> later));
    if (missing.isEmpty()) {
      missing = file.missing(Optional.empty());
    }
    if (missing.isEmpty() && cuts.isBetweenPositions() && cuts.position() >= least) {
      cuts.close();
      return Optional.of(file.seal(Instant.now()));
    }
    ask(missing);
    return Optional.empty();
  }

  /** The paths for which it has asked last. */
  public List<String> awaitedPaths() {
    return asked.stream().map(block -> block.item().entry().getPath()).distinct().toList();
  }

  private void receive() {
    Map<ByteString, ByteString> blocks = new HashMap<>();
    answer.join().getBlocksList().forEach(block -> blocks.put(FileBlocks.hash(block), block));
    long bytes = copied;
    for (BackupFile.Missing block : asked) {
      ByteString data = blocks.get(block.hash());
      if (data != null) {
        file.put(block.item().id(), block.number(), block.hash(), data);
        bytes += data.size();
      }
    }
    copied = bytes;
  }

  private void ask(List<BackupFile.Missing> missing) {
    DirectoryBlocksRequest.Builder request = DirectoryBlocksRequest.newBuilder();
    asked.clear();
    for (long bytes = 0; bytes < REQUEST_BYTES && asked.size() < missing.size(); ) {
      BackupFile.Missing block = missing.get(asked.size());
      bytes += BlockFetcher.want(request, block.item().entry(), block.number(), block.hash());
      asked.add(block);
    }
    answer = files.apply(request.build());
  }

  @Override
  public void close() {
    cuts.close();
    file.close();
  }
}
