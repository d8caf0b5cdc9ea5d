package dev.marmot.sqlite;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/**
 * Any number of rows, each with a number, in the order in which they were added. Not thread-safe.
 */
public interface RowList {
  /** Keeps the content of a row or tombstone. */
  void add(RowImage row, int tag);

  void forEach(ObjIntConsumer<RowImage> visitor);

  /** The same for several rows at a time. */
  default void forEachPage(int size, Consumer<List<RowImage>> visitor) {
    List<RowImage> page = new ArrayList<>();
    forEach(
        (row, tag) -> {
          page.add(row);
          if (page.size() == size) {
            visitor.accept(List.copyOf(page));
            page.clear();
          }
        });
    visitor.accept(page);
  }
}
