package dev.marmot.sqlite.mirror;

import com.google.common.collect.Lists;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.Constraints;
import dev.marmot.sqlite.apply.Reference;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The referenced values that the changes of one {@link Fit} have had, and have no longer. Confined
 * to that fit.
 */
public final class Vacancies {
  /** One query finds out whether any of so many parents has a child. */
  private static final int PARENTS_PER_QUERY = 100;

  private final Constraints constraints;
  private final Map<List<Object>, Set<Vacancy>> byValues = new HashMap<>();

  /** A version of a changed row. */
  public record Vacancy(Change parent, RowImage version) {
    public boolean isFormer() {
      return version.equals(parent.former());
    }
  }

  public Vacancies(Constraints constraints) {
    this.constraints = constraints;
  }

  /**
   * The stored rows that may have lost a parent by these changes: their own, and their children.
   */
  public Collection<RowImage> suspects(List<Change> changes) {
    Map<Long, RowImage> found = new LinkedHashMap<>();
    changes.stream()
        .collect(
            Collectors.groupingBy(it -> it.former().table(), TreeMap::new, Collectors.toList()))
        .forEach(
            (table, parents) ->
                constraints.to(table).forEach(reference -> addChildren(reference, parents, found)));
    changes.stream()
        .map(Change::row)
        .filter(row -> !row.tombstone())
        .forEach(row -> found.putIfAbsent(row.keyHash(), row));
    return found.values();
  }

  private void addChildren(Reference reference, List<Change> parents, Map<Long, RowImage> found) {
    List<Vacancy> left =
        parents.stream()
            .flatMap(
                parent -> parent.versions().stream().distinct().map(it -> new Vacancy(parent, it)))
            .filter(it -> reference.to(it.version()).isPresent() && isOpen(it, reference))
            .toList();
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
    byValues.computeIfAbsent(key(reference, values), it -> new LinkedHashSet<>()).add(vacancy);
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
        : byValues.getOrDefault(key(reference, values), Set.of()).stream()
            .filter(it -> isOpen(it, reference))
            .toList();
  }
}
