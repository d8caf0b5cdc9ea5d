package dev.marmot.sqlite;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A source of the ordered rows under a file's pending keys, as of the file's position. */
@FunctionalInterface
public interface KnownRows {
  /**
   * The rows or tombstones that it knows, in any order.
   *
   * @param keys tombstones
   */
  List<RowImage> find(List<RowImage> keys);

  /** Asks another source for the keys that this one does not know. */
  default KnownRows or(KnownRows other) {
    return keys -> {
      List<RowImage> found = find(keys);
      Set<Long> known = found.stream().map(RowImage::keyHash).collect(Collectors.toSet());
      List<RowImage> left = keys.stream().filter(key -> !known.contains(key.keyHash())).toList();
      return left.isEmpty()
          ? found
          : Stream.concat(found.stream(), other.find(left).stream()).toList();
    };
  }
}
