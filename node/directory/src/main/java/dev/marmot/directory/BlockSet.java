package dev.marmot.directory;

import java.io.IOException;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Numbers of blocks. Unlike a BitSet, it costs nothing for the blocks that it lacks. */
final class BlockSet {
  private final SortedMap<Integer, Long> words = new TreeMap<>();

  /** It has all blocks from this one on. */
  private long tail = Long.MAX_VALUE;

  /** Gets the blocks from one up to before another. */
  @FunctionalInterface
  interface Runs {
    void add(long from, long to) throws IOException;
  }

  static BlockSet from(long first) {
    BlockSet blocks = new BlockSet();
    blocks.addFrom(first);
    return blocks;
  }

  void add(int block) {
    words.put(block / Long.SIZE, words.getOrDefault(block / Long.SIZE, 0L) | 1L << block);
  }

  void addFrom(long first) {
    tail = Math.min(tail, first);
  }

  void addAll(BlockSet other) {
    other.words.forEach((index, word) -> words.merge(index, word, (one, two) -> one | two));
    addFrom(other.tail);
  }

  void clear() {
    words.clear();
    tail = Long.MAX_VALUE;
  }

  boolean isAll() {
    return tail == 0;
  }

  boolean contains(int block) {
    return block >= tail || (words.getOrDefault(block / Long.SIZE, 0L) & 1L << block) != 0;
  }

  /** Those below an end, in their order. */
  void forEachRun(long end, Runs runs) throws IOException {
    long from = 0;
    long to = 0;
    for (Map.Entry<Integer, Long> word : words.entrySet()) {
      for (long bits = word.getValue(); bits != 0; bits &= bits - 1) {
        long block = (long) word.getKey() * Long.SIZE + Long.numberOfTrailingZeros(bits);
        if (block < Math.min(tail, end)) {
          if (block > to) {
            runs.add(from, to);
            from = block;
          }
          to = block + 1;
        }
      }
    }
    runs.add(from, to);
    runs.add(Math.min(tail, end), end);
  }
}
