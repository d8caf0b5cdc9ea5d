package dev.marmot.sqlite;

/**
 * How much one capture takes from the change log. What does not fit is left for the next one.
 *
 * @param rows most rows of one change set
 * @param bytes most bytes of values of one change set, uncompressed; one row may exceed it
 * @param part rows and entries of their indexes that are taken where there are more than fit
 * @param maxSeq newest change log row that is looked at
 */
public record CaptureLimits(int rows, long bytes, int part, long maxSeq, Prefix prefix) {
  /** Whether the oldest transactions may be a change set of their own where not all fit. */
  public enum Prefix {
    NEVER,
    /** If no later transaction has written one of their keys. */
    UNTOUCHED,
    /** Without that condition; only the simulation uses it. */
    ANY
  }

  /** Of all that there is, as much as fits. */
  public CaptureLimits(int rows, long bytes) {
    this(rows, bytes, rows, Long.MAX_VALUE, Prefix.NEVER);
  }

  /** The same, as if this were the newest row of the change log. */
  public CaptureLimits upTo(long seq) {
    return new CaptureLimits(rows, bytes, part, seq, prefix);
  }

  /** The same, but only so many rows where there are more than fit. */
  public CaptureLimits orElse(int fewer) {
    return new CaptureLimits(rows, bytes, Math.min(rows, fewer), maxSeq, prefix);
  }

  /** The same, with as many rows as fit also where there are more. */
  public CaptureLimits orAll() {
    return new CaptureLimits(rows, bytes, Integer.MAX_VALUE, maxSeq, prefix);
  }

  /** Whether the parts of a larger transaction share an entry, as after {@link #orAll}. */
  public boolean joinsParts() {
    return part == Integer.MAX_VALUE;
  }

  /** The same, but the oldest transactions may be a complete change set of their own. */
  public CaptureLimits orPrefix(Prefix allowed) {
    return new CaptureLimits(rows, bytes, part, maxSeq, allowed);
  }
}
