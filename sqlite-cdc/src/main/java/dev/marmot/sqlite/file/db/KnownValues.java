package dev.marmot.sqlite.file.db;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import dev.marmot.sqlite.LargeValue;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Recognises the values that have files, by comparing their bytes. Java's first compiler, which
 * small servers use, computes SHA-256 for only some 60 MB a second. Thread-safe.
 */
final class KnownValues {
  private static final int MOST = 10_000;

  /** So many of a value's first bytes choose the file with which it is compared. */
  static final int HEAD_BYTES = LargeValue.MAX_INLINE_BYTES;

  private final Cache<List<Long>, String> digests =
      CacheBuilder.newBuilder().maximumSize(MOST).build();

  private static List<Long> key(long length, byte[] first) {
    CRC32C head = new CRC32C();
    head.update(first, 0, Math.min(first.length, HEAD_BYTES));
    return List.of(length, head.getValue());
  }

  void add(LargeValue value) {
    digests.put(key(value.length(), ValueBytes.read(value, 0, HEAD_BYTES)), value.digest());
  }

  /** A value that has this length and begins alike. */
  Optional<LargeValue> like(Slices value, byte[] first) {
    return Optional.ofNullable(digests.getIfPresent(key(value.length(), first)))
        .map(digest -> new LargeValue(value.text(), value.length(), digest));
  }
}
