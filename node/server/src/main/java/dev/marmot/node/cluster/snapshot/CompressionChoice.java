package dev.marmot.node.cluster.snapshot;

/**
 * Whether blocks are asked for compressed. That pays where the line is slower than the processors,
 * and the rows shrink; so both ways are timed for a few blocks now and then, and the faster one is
 * kept in between. Confined to one thread.
 */
final class CompressionChoice {
  static final int TIMED = 32;
  static final int ROUND = 32 * TIMED;

  private int asked;
  private long begin;
  private long compressedNanos;
  private boolean plain;

  /**
   * How to ask for the next block.
   *
   * @param now nanoseconds of a clock that never goes back
   */
  boolean isPlain(long now) {
    int place = asked++ % ROUND;
    if (place == 0) {
      plain = false;
      begin = now;
    } else if (place == TIMED) {
      plain = true;
      compressedNanos = now - begin;
      begin = now;
    } else if (plain && place <= 2 * TIMED) {
      plain = now - begin < compressedNanos; // a slow line ends the trial early
    }
    return plain;
  }
}
