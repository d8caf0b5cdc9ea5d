package dev.marmot.sqlite.file.document;

import java.sql.SQLException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** A set of rowids. One that grows too large becomes that of all rowids. Not thread-safe. */
public final class RowidRanges {
  private static final int MOST_RANGES = 100_000;

  /** The last rowid of each range by its first. */
  private final NavigableMap<Long, Long> ranges = new TreeMap<>();

  /** Looks at one range, both ends included. */
  interface Visitor {
    void visit(long first, long last) throws SQLException;
  }

  public static RowidRanges all() {
    RowidRanges all = new RowidRanges();
    all.addAll();
    return all;
  }

  void add(long first, long last) {
    long from = first;
    long to = last;
    Map.Entry<Long, Long> near = ranges.floorEntry(last == Long.MAX_VALUE ? last : last + 1);
    while (near != null && (near.getValue() >= from || near.getValue() + 1 == from)) {
      from = Math.min(from, near.getKey());
      to = Math.max(to, near.getValue());
      ranges.remove(near.getKey());
      near = ranges.lowerEntry(near.getKey());
    }
    ranges.put(from, to);
    if (ranges.size() > MOST_RANGES) {
      addAll();
    }
  }

  public void add(RowidRanges others) {
    others.ranges.forEach(this::add);
  }

  void addAll() {
    ranges.clear();
    ranges.put(Long.MIN_VALUE, Long.MAX_VALUE);
  }

  public boolean isAll() {
    return ranges.getOrDefault(Long.MIN_VALUE, 0L) == Long.MAX_VALUE;
  }

  /** Whether it has at most so many rowids. */
  public boolean isWithin(long most) {
    return ranges.entrySet().stream()
            .mapToDouble(range -> 1.0 + range.getValue() - range.getKey())
            .sum()
        <= most;
  }

  /** In ascending order. */
  void forEach(Visitor visitor) throws SQLException {
    for (Map.Entry<Long, Long> range : ranges.entrySet()) {
      visitor.visit(range.getKey(), range.getValue());
    }
  }
}
