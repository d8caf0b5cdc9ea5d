package dev.marmot.sqlite;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** The committed writers of a file. They can be millions, so they are read as they are needed. */
@FunctionalInterface
public interface StoredWriters {
  /** Visits those from one position up to, but not including, another; oldest first. */
  void forEach(long from, long to, Consumer<WriterEntry> visitor);

  /** All from a position on, in memory. */
  default List<WriterEntry> from(long position) {
    List<WriterEntry> entries = new ArrayList<>();
    forEach(position, Long.MAX_VALUE, entries::add);
    return entries;
  }
}
