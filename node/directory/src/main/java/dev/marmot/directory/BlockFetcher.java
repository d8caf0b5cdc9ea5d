package dev.marmot.directory;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.proto.v1.DirectoryBlocksReply;
import dev.marmot.proto.v1.DirectoryBlocksRequest;
import dev.marmot.proto.v1.FileBlock;
import dev.marmot.proto.v1.FileChange;
import dev.marmot.proto.v1.FileEntry;
import dev.marmot.raft.Failures;
import dev.marmot.raft.PeerMethod;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fetches blocks that the Raft logs no longer hold from other nodes, one call at a time. */
final class BlockFetcher {
  private static final Logger log = LoggerFactory.getLogger(BlockFetcher.class);
  private static final int MOST_BYTES = 4 << 20;
  private static final int MOST_BLOCKS = 4096;
  private static final long RETRY_MILLIS = 100;

  private final ReplicaParts parts;
  private final DirectoryBlocksRequest.Builder wanted = DirectoryBlocksRequest.newBuilder();
  private final Map<ByteString, ByteString> received = new HashMap<>();
  private long wantedBytes;
  private int wantedBlocks;
  private @Nullable CompletableFuture<DirectoryBlocksReply> call;
  private int failures;
  private long retryAt;

  BlockFetcher(ReplicaParts parts) {
    this.parts = parts;
  }

  /** Takes the answer, if it has come. */
  boolean isWaiting() {
    if (call != null && call.isDone()) {
      received.clear();
      try {
        call.join().getBlocksList().forEach(block -> received.put(FileBlocks.hash(block), block));
      } catch (CompletionException e) {
        log.atDebug()
            .addKeyValue("reason", Failures.reason(e))
            .log("no blocks, asking another node");
      }
      call = null;
      if (received.isEmpty()) {
        failures++;
        retryAt = parts.now() + RETRY_MILLIS;
      }
    }
    return call != null;
  }

  /** Empty unless the last answer had the block; the next call then asks for it. */
  Optional<ByteString> take(FileEntry entry, Manifest.Missing block) {
    ByteString data = received.get(block.hash());
    if (data == null && !isFull()) {
      wantedBytes += want(wanted, entry, block.number(), block.hash());
      wantedBlocks++;
    }
    return Optional.ofNullable(data);
  }

  /** Whether the next call can ask for no further block. */
  boolean isFull() {
    return wantedBytes >= MOST_BYTES || wantedBlocks >= MOST_BLOCKS;
  }

  /** Adds a block to a request; returns its size at most. */
  static long want(
      DirectoryBlocksRequest.Builder request, FileEntry entry, long number, ByteString hash) {
    int last = request.getFilesCount() - 1;
    (last >= 0 && request.getFilesBuilder(last).getEntry().equals(entry)
            ? request.getFilesBuilder(last)
            : request.addFilesBuilder().setEntry(entry))
        .addBlocksBuilder()
        .setNumber(number)
        .setHash(hash);
    return Math.min(entry.getLength(), entry.getBlockSize());
  }

  /** Asks for the blocks that were wanted since the last time. */
  void ask() {
    List<Integer> donors = parts.donors();
    if (wantedBlocks > 0 && !donors.isEmpty() && parts.now() >= retryAt) {
      PeerMethod.Callee donor = parts.host().to(donors.get(failures % donors.size()));
      call =
          parts.waking(DirectoryCalls.BLOCKS.call(donor, wanted.build(), DirectoryCalls.TIMEOUT));
    }
    wanted.clear();
    wantedBytes = 0;
    wantedBlocks = 0;
    received.clear();
  }

  /** What a node answers. It gives only blocks whose hash the caller knows. */
  static DirectoryBlocksReply give(FileTree tree, DirectoryBlocksRequest request)
      throws IOException {
    DirectoryBlocksReply.Builder reply = DirectoryBlocksReply.newBuilder();
    for (FileChange file : request.getFilesList()) {
      FileEntry entry = file.getEntry();
      if (!tree.is(entry.getPath(), FileStat.Type.FILE)) {
        continue;
      }
      try (FileContent content = open(tree, entry)) {
        for (FileBlock block : file.getBlocksList()) {
          byte[] read = content.read(block.getNumber());
          ByteString data =
              block.getNumber() == 0 && entry.getKind() == FileEntry.Kind.DATABASE
                  ? StandbyReaders.unmarked(read)
                  : UnsafeByteOperations.unsafeWrap(read);
          if (FileBlocks.hash(data).equals(block.getHash())) {
            reply.addBlocks(data);
          }
        }
      } catch (BusyDatabaseException | NoSuchFileException e) {
        log.atDebug().addKeyValue("reason", e.getMessage()).log("blocks not given; asked again");
      }
    }
    return reply.build();
  }

  private static FileContent open(FileTree tree, FileEntry entry) throws IOException {
    return DatabaseFiles.hasSidecarPages(tree, entry.getPath())
        ? DatabaseImage.open(tree, entry.getPath(), DatabaseImage.Known.NOTHING, false)
        : FileContent.plain(
            tree.resolve(entry.getPath()),
            Math.min(entry.getBlockSize(), FileBlocks.FILE_BLOCK_BYTES));
  }
}
