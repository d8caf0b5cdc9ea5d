package dev.marmot.directory;

import java.util.HashMap;
import java.util.Map;

/**
 * Where a log or a journal has each page, in about 8 bytes of heap for each. Pages count from 1.
 */
final class PagePlaces {
  private static final int GROUP = 32;

  private final Map<Integer, long[]> groups = new HashMap<>();
  private final BlockSet blocks = new BlockSet();

  void put(int page, long place) {
    groups.computeIfAbsent(page / GROUP, group -> new long[GROUP])[page % GROUP] = place;
    blocks.add(page - 1);
  }

  /** 0 for none. */
  long get(int page) {
    long[] group = groups.get(page / GROUP);
    return group == null ? 0 : group[page % GROUP];
  }

  /** The pages, as blocks. */
  BlockSet blocks() {
    return blocks;
  }
}
