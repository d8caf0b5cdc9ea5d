package dev.marmot.sqlite;

import java.util.Arrays;

/**
 * Identity of a row on this node: keys that SQLite calls equal (numeric equality, collations) have
 * equal canonical bytes. Immutable; the array must not be changed.
 */
public record RowKey(String table, byte[] canonical) {
  @Override
  public boolean equals(Object other) {
    return other instanceof RowKey key
        && table.equals(key.table)
        && Arrays.equals(canonical, key.canonical);
  }

  @Override
  public int hashCode() {
    return hash(table.hashCode(), canonical);
  }

  /**
   * Hashes a canonical key for a map in memory. With the usual factor of 31, about eight rowids of
   * a long run would share each hash.
   */
  public static int hash(int table, byte[] canonical) {
    int hash = table;
    for (byte next : canonical) {
      hash = 257 * hash + (next & 0xff);
    }
    return hash;
  }
}
