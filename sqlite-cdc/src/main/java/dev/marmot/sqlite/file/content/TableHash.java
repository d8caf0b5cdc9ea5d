package dev.marmot.sqlite.file.content;

import com.dynatrace.hash4j.hashing.HashValue128;
import java.util.Arrays;
import java.util.Locale;

/**
 * What the rows of one table amount to, in whatever order they stand: for each bucket their number
 * and the 128-bit sum of their hashes. Equal exactly when the rows are equal, value by value with
 * storage class and bits. Immutable; the array must not be changed.
 *
 * <p>A sum needs no sort: order by key would depend on collations, and rowids of declared keys
 * differ by node.
 *
 * @param sums number, high and low half of bucket 0, then those of bucket 1, and so on
 */
public record TableHash(long[] sums) {
  public long rows() {
    long rows = 0;
    for (int i = 0; i < sums.length; i += 3) {
      rows += sums[i];
    }
    return rows;
  }

  /** The sum over all buckets, as text. */
  public String hash() {
    long high = 0;
    long low = 0;
    for (int i = 0; i < sums.length; i += 3) {
      high += sums[i + 1];
      low += sums[i + 2];
    }
    return String.format(Locale.ROOT, "%016x%016x", high, low);
  }

  boolean same(TableHash other, int bucket) {
    return Arrays.equals(sums, 3 * bucket, 3 * bucket + 3, other.sums, 3 * bucket, 3 * bucket + 3);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof TableHash hash && Arrays.equals(sums, hash.sums);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(sums);
  }

  /** Adds rows up. Confined to one thread. */
  static final class Sum {
    private final long[] sums;

    Sum(int buckets) {
      this.sums = new long[3 * buckets];
    }

    void add(int bucket, HashValue128 row) {
      sums[3 * bucket]++;
      sums[3 * bucket + 1] += row.getMostSignificantBits();
      sums[3 * bucket + 2] += row.getLeastSignificantBits();
    }

    TableHash total() {
      return new TableHash(sums);
    }
  }
}
