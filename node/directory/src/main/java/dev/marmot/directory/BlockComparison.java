package dev.marmot.directory;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;

/** Compares the blocks of files with their hashes in the manifest, many for each read and query. */
final class BlockComparison {
  private static final int BATCH_BYTES = 256 << 10;

  private final Manifest manifest;
  private final ByteBuffer batch = ByteBuffer.allocate(BATCH_BYTES);

  /** Gets the blocks that differ, in their order. */
  @FunctionalInterface
  interface Differences {
    void add(int block, byte[] data, ByteString hash) throws IOException;
  }

  BlockComparison(Manifest manifest) {
    this.manifest = manifest;
  }

  /** Compares the blocks from one up to before another with those of the manifest's row. */
  void compare(FileContent content, long id, long from, long to, Differences differences)
      throws IOException {
    int size = content.blockSize();
    for (long first = from; first < to; first += BATCH_BYTES / size) {
      int count = (int) Math.min(BATCH_BYTES / size, to - first);
      ByteString known = manifest.hashes(id, first, count);
      content.read(
          first, batch.clear().limit((count - 1) * size + content.lengthOf(first + count - 1)));
      for (int i = 0; i < count; i++) {
        int length = content.lengthOf(first + i);
        ByteString hash = FileBlocks.hash(batch.array(), i * size, length);
        int end = (i + 1) * hash.size();
        if (end > known.size() || !hash.equals(known.substring(end - hash.size(), end))) {
          differences.add(
              (int) first + i,
              Arrays.copyOfRange(batch.array(), i * size, i * size + length),
              hash);
        }
      }
    }
  }

  /** The numbers of those that differ, among the first so many. */
  BitSet differing(FileContent content, long id, long blocks) throws IOException {
    BitSet differing = new BitSet();
    compare(content, id, 0, blocks, (block, data, hash) -> differing.set(block));
    return differing;
  }
}
