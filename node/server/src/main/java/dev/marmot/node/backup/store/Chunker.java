package dev.marmot.node.backup.store;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Random;

/**
 * Cuts a stream where its content says so, by a rolling hash of the last 64 bytes. An insertion
 * therefore changes only the chunks around it. Confined to one thread.
 */
final class Chunker extends OutputStream {
  private static final int MIN_BITS = 18;
  private static final int MAX_BITS = 22;

  /** A node keeps a listing of the store on its heap, so a large snapshot gets larger chunks. */
  private static final long WANTED_CHUNKS = 16_384;

  private final long[] gear;
  private final int bits;
  private final byte[] chunk;
  private final Receiver receiver;
  private int length;
  private long hash;

  /** Takes the first bytes of a buffer that is used again. */
  interface Receiver {
    void accept(byte[] chunk, int length) throws IOException;
  }

  /**
   * @param seed keeps the lengths of the chunks from revealing their content
   * @param expected roughly the length of the stream
   */
  Chunker(long seed, long expected, Receiver receiver) {
    int wanted = MIN_BITS;
    while (wanted < MAX_BITS && expected >> (wanted + 1) > WANTED_CHUNKS) {
      wanted += 2;
    }
    this.gear = new Random(seed).longs(1 << Byte.SIZE).toArray();
    this.bits = wanted;
    this.chunk = new byte[4 << bits];
    this.receiver = receiver;
  }

  @Override
  public void write(int next) throws IOException {
    write(new byte[] {(byte) next}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int count) throws IOException {
    for (int i = offset; i < offset + count; i++) {
      chunk[length++] = bytes[i];
      hash = (hash << 1) + gear[bytes[i] & 0xff];
      if ((hash >>> (Long.SIZE - bits) == 0 && length >> bits > 0) || length == chunk.length) {
        endChunk();
      }
    }
  }

  /** Call after the last byte, too. */
  void endChunk() throws IOException {
    if (length > 0) {
      receiver.accept(chunk, length);
    }
    length = 0;
  }
}
