package dev.marmot.sqlite.mirror;

import com.google.common.collect.Lists;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Constraints;
import dev.marmot.sqlite.apply.Reference;
import dev.marmot.sqlite.file.scratch.Scratch;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The referenced values that the changes of one {@link Fit} have had, and have no longer. Confined
 * to that fit.
 */
public final class Vacancies {
  /** One query finds out whether any of so many parents has a child. */
  private static final int PARENTS_PER_QUERY = 100;

  private final Constraints constraints;
  private final Scratch scratch;
  private final Map<List<Object>, List<Vacancy>> byValues;

  /** A version of a changed row. */
  public record Vacancy(Change parent, RowImage version) {
    public boolean isFormer() {
      return version.equals(parent.former());
    }
  }

  public Vacancies(ApplyTransaction tx) {
    this.constraints = tx.merging().constraints();
    this.scratch = tx.merging().scratch();
    this.byValues = scratch.map();
  }

  /**
   * The stored rows that may have lost a parent by these changes: their own, and their children.
   */
  public Collection<RowImage> suspects(Collection<Change> changes) {
    Map<Long, RowImage> found = scratch.map();
    Map<String, List<Change>> parents = new TreeMap<>();
    for (Change change : changes) {
      String table = change.former().table();
      if (!constraints.to(table).isEmpty()) {
        parents.computeIfAbsent(table, _ -> scratch.list()).add(change);
      }
    }
    parents.forEach(
        (table, some) ->
            constraints.to(table).forEach(reference -> addChildren(reference, some, found)));
    changes.stream()
        .map(Change::row)
        .filter(row -> !row.tombstone())
        .forEach(row -> found.putIfAbsent(row.keyHash(), row));
    return found.values();
  }

  private void addChildren(Reference reference, List<Change> parents, Map<Long, RowImage> found) {
    List<Vacancy> left =
        scratch.list(
            parents.stream()
                .flatMap(parent -> parent.versions().distinct().map(it -> new Vacancy(parent, it)))
                .filter(it -> reference.to(it.version()).isPresent() && isOpen(it, reference)));
    for (List<Vacancy> some : Lists.partition(left, PARENTS_PER_QUERY)) {
      List<List<SqliteValue>> values =
          some.stream().map(it -> reference.to(it.version()).orElseThrow()).toList();
      List<RowImage> children = reference.children(values);
      for (int i = 0; i < some.size(); i++) {
        add(reference, values.get(i), some.get(i));
      }
      children.forEach(child -> found.put(child.keyHash(), child));
      // Under a collation or another affinity, a child's own values differ from its parent's.
      boolean alike = children.stream().allMatch(child -> isKnown(reference, child));
      for (int i = 0; !alike && i < some.size(); i++) {
        for (RowImage child : reference.children(List.of(values.get(i)))) {
          Vacancy vacancy = some.get(i);
          reference.of(child).ifPresent(own -> add(reference, own, vacancy));
        }
      }
    }
  }

  private boolean isKnown(Reference reference, RowImage child) {
    return reference
        .of(child)
        .map(values -> byValues.containsKey(key(reference, values)))
        .orElse(true);
  }

  private static boolean isOpen(Vacancy vacancy, Reference reference) {
    return !vacancy.parent().standsFor(vacancy.version(), reference);
  }

  private void add(Reference reference, List<SqliteValue> values, Vacancy vacancy) {
    byValues.merge(
        key(reference, values),
        List.of(vacancy),
        (known, more) -> Stream.concat(known.stream(), more.stream()).distinct().toList());
  }

  /** Equal for the values that name one parent. */
  static List<Object> key(Reference reference, List<SqliteValue> values) {
    return List.of(
        reference.parentTable(),
        reference.parentPlaces(),
        reference.parentKey(values).<Object>map(RowImage::keyHash).orElse(values));
  }

  /** Those that a child with these values can mean. */
  public List<Vacancy> of(Reference reference, List<SqliteValue> values) {
    return byValues.isEmpty()
        ? List.of()
        : byValues.getOrDefault(key(reference, values), List.of()).stream()
            .filter(it -> isOpen(it, reference))
            .toList();
  }
}
