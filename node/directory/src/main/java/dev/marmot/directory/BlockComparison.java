package dev.marmot.directory;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.concurrent.atomic.LongAdder;

/** Compares the blocks of files with their hashes in the manifest, many for each read and query. */
final class BlockComparison {
  private static final int BATCH_BYTES = 256 << 10;

  /** A multiple of the blocks of each batch. */
  private static final int QUERY_BLOCKS = 1024;

  private final Manifest manifest;
  private final LongAdder readBytes;
  private final ByteBuffer batch = ByteBuffer.allocate(BATCH_BYTES);

  /** Gets the blocks that differ, in their order. The data is valid only during the call. */
  @FunctionalInterface
  interface Differences {
    void add(int block, ByteString data, ByteString hash) throws IOException;
  }

  BlockComparison(ReplicaParts parts) {
    this(parts.manifest(), parts.counts().readBytes);
  }

  BlockComparison(Manifest manifest, LongAdder readBytes) {
    this.manifest = manifest;
    this.readBytes = readBytes;
  }

  /** Compares the blocks from one up to before another with those of the manifest's row. */
  void compare(FileContent content, long id, long from, long to, Differences differences)
      throws IOException {
    int size = content.blockSize();
    long endOfHole = 0;
    ByteString known = ByteString.EMPTY;
    for (long first = from; first < to; first += BATCH_BYTES / size) {
      int count = (int) Math.min(BATCH_BYTES / size, to - first);
      int skipped = (int) ((first - from) % QUERY_BLOCKS);
      known =
          skipped == 0
              ? manifest.hashes(id, first, (int) Math.min(QUERY_BLOCKS, to - first))
              : known;
      boolean hole = first + count <= endOfHole;
      if (!hole) {
        content.read(
            first, batch.clear().limit((count - 1) * size + content.lengthOf(first + count - 1)));
        readBytes.add(batch.limit());
      }
      ByteString hash = ByteString.EMPTY;
      for (int i = 0; i < count; i++) {
        int length = content.lengthOf(first + i);
        hash = hole ? FileBlocks.ZEROS_HASH : FileBlocks.hash(batch.array(), i * size, length);
        int end = (skipped + i + 1) * hash.size();
        if (end > known.size() || !hash.equals(known.substring(end - hash.size(), end))) {
          differences.add(
              (int) first + i,
              hole
                  ? FileBlocks.ZEROS
                  : UnsafeByteOperations.unsafeWrap(batch.array(), i * size, length),
              hash);
        }
      }
      if (!hole && hash.equals(FileBlocks.ZEROS_HASH)) {
        endOfHole = content.endOfHole(first + count);
      }
    }
  }

  /** The numbers of those that differ. */
  BitSet differing(FileContent content, long id, long from, long to) throws IOException {
    BitSet differing = new BitSet();
    compare(content, id, from, to, (block, data, hash) -> differing.set(block));
    return differing;
  }
}
