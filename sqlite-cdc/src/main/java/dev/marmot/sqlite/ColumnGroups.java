package dev.marmot.sqlite;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The columns of one table that merge together, and its counters. Indexes count the columns outside
 * the key. Thread-safe.
 *
 * @param joined the groups of format 4, in which all unique columns form one
 * @param groups every column that is no counter is in one of them; an index ties no columns
 * @param indexes the columns on which each UNIQUE index depends
 */
public record ColumnGroups(
    List<List<Integer>> joined,
    List<List<Integer>> groups,
    List<Integer> counters,
    List<List<Integer>> indexes) {
  private static final Comparator<Edit.Former> BY_COLUMN =
      Comparator.comparingInt(Edit.Former::column);

  /**
   * A local row that has taken in other nodes' writes.
   *
   * @param seen the ordered values on which that row is based; it differs from them by the same
   *     local changes as before
   */
  public record Rebased(List<SqliteValue> row, List<SqliteValue> seen) {}

  /** The columns on which UNIQUE indexes depend. */
  public Set<Integer> unique() {
    return indexes.stream().flatMap(List::stream).collect(Collectors.toSet());
  }

  /** Unites the sets of columns that overlap, and leaves out empty ones. */
  public static List<List<Integer>> unite(List<List<Integer>> ties) {
    List<Set<Integer>> groups = new ArrayList<>();
    for (List<Integer> tie : ties) {
      Set<Integer> group = new TreeSet<>(tie);
      List<Set<Integer>> overlapping =
          groups.stream().filter(other -> !Collections.disjoint(other, group)).toList();
      groups.removeAll(overlapping);
      overlapping.forEach(group::addAll);
      groups.add(group);
    }
    return groups.stream().filter(group -> !group.isEmpty()).map(List::copyOf).toList();
  }

  /** The same, but each of these columns is a group of its own. */
  public ColumnGroups apart(List<Integer> columns) {
    Stream<List<Integer>> rest =
        groups.stream().map(group -> group.stream().filter(it -> !columns.contains(it)).toList());
    return new ColumnGroups(
        joined, Stream.concat(rest, columns.stream().map(List::of)).toList(), counters, indexes);
  }

  /** The patch that leads from one row to the other. */
  public Edit diff(List<SqliteValue> before, List<SqliteValue> after) {
    List<Edit.Former> former = new ArrayList<>(2);
    for (int i = 0; i < groups.size(); i++) {
      List<Integer> group = groups.get(i);
      if (differ(group, before, after)) {
        for (int column : group) {
          former.add(new Edit.Former(column, before.get(column), false));
        }
      }
    }
    for (int column : counters) {
      if (!before.get(column).equals(after.get(column))) {
        former.add(new Edit.Former(column, before.get(column), true));
      }
    }
    former.sort(BY_COLUMN);
    boolean claims = false;
    for (int i = 0; i < indexes.size(); i++) {
      for (int j = 0; j < former.size(); j++) {
        claims |= indexes.get(i).contains(former.get(j).column());
      }
    }
    Edit.Kind unclaimed = indexes.isEmpty() ? Edit.Kind.PATCH : Edit.Kind.PATCH_KEEPING_UNIQUE;
    return new Edit(claims ? Edit.Kind.PATCH_SETTING_UNIQUE : unclaimed, former);
  }

  /** An insert as a patch of the same row whose counters are zero. */
  public Edit upsert(List<SqliteValue> values) {
    return new Edit(
        Edit.Kind.UPSERT,
        IntStream.range(0, values.size())
            .mapToObj(
                column ->
                    counters.contains(column)
                        ? new Edit.Former(column, new SqliteValue.Int(0), true)
                        : new Edit.Former(column, values.get(column), false))
            .toList());
  }

  /**
   * An update that sets every column, except that counters with integers add their differences.
   *
   * @param before differs from the row only in its counters
   */
  public Edit wholeAdding(List<SqliteValue> before) {
    return new Edit(
        Edit.Kind.WHOLE_ADDING,
        IntStream.range(0, before.size())
            .mapToObj(it -> new Edit.Former(it, before.get(it), counters.contains(it)))
            .toList());
  }

  /**
   * Takes a difference from each counter of a row.
   *
   * @return false if a result is no integer
   */
  public boolean subtract(List<SqliteValue> values, long[] differences) {
    for (int i = 0; i < counters.size(); i++) {
      if (differences[i] != 0) {
        Optional<SqliteValue> before =
            RowPatches.shifted(
                values.get(counters.get(i)),
                new SqliteValue.Int(differences[i]),
                new SqliteValue.Int(0));
        if (before.isEmpty()) {
          return false;
        }
        values.set(counters.get(i), before.get());
      }
    }
    return true;
  }

  /**
   * The most that can be undone with one of these columns; a counter is a group of its own here. It
   * is the same in every format, because ordered rows depend on it.
   */
  public List<List<Integer>> around(Collection<Integer> columns) {
    return having(joined, columns);
  }

  private List<List<Integer>> having(List<List<Integer>> groups, Collection<Integer> columns) {
    return Stream.concat(groups.stream(), counters.stream().map(List::of))
        .filter(group -> !Collections.disjoint(group, columns))
        .toList();
  }

  /** A row in which the groups of these columns have the values of an earlier version. */
  public RowImage revert(RowImage row, RowImage earlier, Collection<Integer> columns) {
    List<SqliteValue> values = new ArrayList<>(row.values());
    having(groups(), columns)
        .forEach(group -> copy(group, RowPatches.valuesFor(earlier, row), values));
    return row.plain().with(values);
  }

  /**
   * The columns in which two versions differ, in the parts that are undone together: those of a
   * group, and those that make up one value of an index.
   */
  public List<List<Integer>> changes(RowImage row, RowImage earlier) {
    List<Integer> changed = RowPatches.differing(row, row.with(RowPatches.valuesFor(earlier, row)));
    return unite(
        Stream.concat(indexes.stream(), having(groups(), changed).stream())
            .map(tie -> tie.stream().filter(changed::contains).toList())
            .toList());
  }

  /** A valid row with each of another version's {@link #changes} that leaves it valid. */
  public RowImage validPart(RowImage wanted, RowImage valid, Predicate<RowImage> refused) {
    if (!refused.test(wanted)) {
      return wanted;
    }
    RowImage row = valid.plain();
    for (List<Integer> group : changes(row, wanted)) {
      RowImage next = revert(row, wanted, group);
      if (!refused.test(next)) {
        row = next;
      }
    }
    return row;
  }

  public boolean haveEqualCounters(RowImage one, RowImage other) {
    return !differ(counters, one.values(), other.values());
  }

  /**
   * A three-way merge: groups that the local row has changed stay, since they are ordered later.
   */
  public Rebased rebase(
      List<SqliteValue> seen, List<SqliteValue> local, List<SqliteValue> ordered) {
    List<SqliteValue> row = new ArrayList<>(local);
    List<SqliteValue> base = new ArrayList<>(seen);
    for (List<Integer> group : groups()) {
      if (!differ(group, seen, local)) {
        copy(group, ordered, row);
        copy(group, ordered, base);
      }
    }
    for (int column : counters) {
      Optional<SqliteValue> value =
          local.get(column).equals(seen.get(column))
              ? Optional.of(ordered.get(column))
              : RowPatches.shifted(local.get(column), seen.get(column), ordered.get(column));
      if (value.isPresent()) {
        row.set(column, value.get());
        base.set(column, ordered.get(column));
      }
    }
    return new Rebased(row, base);
  }

  private static boolean differ(
      List<Integer> group, List<SqliteValue> one, List<SqliteValue> other) {
    for (int i = 0; i < group.size(); i++) {
      int column = group.get(i);
      if (!one.get(column).equals(other.get(column))) {
        return true;
      }
    }
    return false;
  }

  private static void copy(List<Integer> group, List<SqliteValue> from, List<SqliteValue> to) {
    group.forEach(column -> to.set(column, from.get(column)));
  }
}
