package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.scratch.Scratch;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The rows of the {@link Change changes} of one {@link Fit}, by their numbers. */
final class Versions implements Scratch.Shared {
  private final List<RowImage> former;
  private final List<RowImage> wanted;

  /** The rows that a change was given instead, the oldest first. Most changes have none. */
  private final Map<Long, List<RowImage>> later;

  Versions(Scratch scratch) {
    former = scratch.rows();
    wanted = scratch.list();
    later = scratch.map();
  }

  Change add(RowImage from, RowImage to, Change.Source source) {
    former.add(from);
    wanted.add(to);
    return new Change(this, former.size() - 1, source);
  }

  void give(int number, RowImage row) {
    later.put((long) number, Stream.concat(later(number).stream(), Stream.of(row)).toList());
  }

  RowImage former(int number) {
    return former.get(number);
  }

  RowImage wanted(int number) {
    return wanted.get(number);
  }

  List<RowImage> later(int number) {
    return later.isEmpty() ? List.of() : later.getOrDefault((long) number, List.of());
  }
}
