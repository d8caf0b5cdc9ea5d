package dev.marmot.directory;

import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.proto.v1.FileBlock;
import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Arrays;

/** Hashes and positions of blocks. Pure functions. */
final class FileBlocks {
  /** Of files other than databases, whose blocks are their pages. */
  static final int FILE_BLOCK_BYTES = 64 << 10;

  static final ByteString ZEROS = ByteString.copyFrom(new byte[FILE_BLOCK_BYTES]);

  /** A block with this hash needs no data. */
  static final ByteString ZEROS_HASH = hash(ZEROS);

  private FileBlocks() {}

  static ByteString hash(byte[] data) {
    return hash(data, 0, data.length);
  }

  static ByteString hash(byte[] data, int offset, int length) {
    return bytes(Hashing.xxh3_128().hashBytesTo128Bits(data, offset, length));
  }

  static ByteString hash(ByteString data) {
    return hash(data.toByteArray());
  }

  static ByteString hash(FileBlock block) {
    return block.getHash().isEmpty() ? hash(block.getData()) : block.getHash();
  }

  static ByteString bytes(HashValue128 hash) {
    return UnsafeByteOperations.unsafeWrap(
        ByteBuffer.allocate(2 * Long.BYTES)
            .putLong(hash.getMostSignificantBits())
            .putLong(hash.getLeastSignificantBits())
            .array());
  }

  static boolean hasContent(FileEntry entry) {
    return entry.getKind() == FileEntry.Kind.FILE || entry.getKind() == FileEntry.Kind.DATABASE;
  }

  static long count(FileEntry entry) {
    return hasContent(entry) ? count(entry.getLength(), entry.getBlockSize()) : 0;
  }

  static long count(long length, int blockSize) {
    return (length + blockSize - 1) / blockSize;
  }

  /** Zeros stand for what lies beyond the end of the file. */
  static ByteBuffer read(FileChannel file, long offset, int length) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(length);
    fill(file, offset, buffer);
    return buffer;
  }

  /** The same into a buffer on the heap whose position is 0. */
  static void fill(FileChannel file, long offset, ByteBuffer buffer) throws IOException {
    int read = 0;
    while (buffer.hasRemaining() && read >= 0) {
      read = file.read(buffer, offset + buffer.position());
    }
    Arrays.fill(
        buffer.array(),
        buffer.arrayOffset() + buffer.position(),
        buffer.arrayOffset() + buffer.limit(),
        (byte) 0);
  }

  static void write(FileChannel file, long offset, ByteBuffer data) throws IOException {
    for (long at = offset; data.hasRemaining(); ) {
      at += file.write(data, at);
    }
  }
}
