package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.merge.DeclaredReference;
import dev.marmot.sqlite.schema.Sql;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Finds the rows that went with a displaced one: the logged orphans that reference it, theirs, and
 * so on. It keeps their references, but no other values. Not thread-safe.
 */
public final class ConflictUnits {
  private final List<DeclaredReference> references;
  private final Map<Link, List<Member>> children = new HashMap<>();

  /** By key hash. A key that the application supplies can be displaced again with another row. */
  private final Map<Long, NavigableSet<Long>> displacements = new HashMap<>();

  /** The values of a foreign key, on either side of it. */
  record Link(DeclaredReference key, List<SqliteValue> values) {}

  /**
   * @param targets by which other rows can reference it
   */
  record Member(ConflictHead head, boolean archived, long keyHash, List<Link> targets) {}

  ConflictUnits(List<DeclaredReference> references) {
    this.references = references;
  }

  /** Call for each entry, oldest first. */
  void add(LoggedConflict logged, boolean archived) {
    Conflict entry = logged.conflict();
    RowImage row = entry.losing();
    if (entry.isDisplaced() && !row.edit().isPatch()) {
      displacements.computeIfAbsent(row.keyHash(), key -> new TreeSet<>()).add(entry.position());
    } else if (entry.reason() == Conflict.Reason.ORPHANED
        && entry.lostColumns().isEmpty()
        && entry.now().isEmpty()) {
      Member member =
          new Member(KeptView.head(logged.id(), entry), archived, row.keyHash(), targets(row));
      parents(row)
          .forEach(link -> children.computeIfAbsent(link, it -> new ArrayList<>()).add(member));
    }
  }

  /** How many rows went with that of an entry. */
  public int dependents(Conflict entry) {
    return members(entry).size();
  }

  /** The newest version of each, parents first. */
  List<Member> members(Conflict root) {
    Map<Long, Member> newest = new LinkedHashMap<>();
    entries(root).forEach(it -> newest.put(it.keyHash(), it));
    return List.copyOf(newest.values());
  }

  /** All their versions. */
  Set<Member> entries(Conflict root) {
    // A pending row is logged just before the position at which it loses.
    Long next =
        displacements
            .getOrDefault(root.losing().keyHash(), new TreeSet<>())
            .higher(root.position() + 1);
    Set<Member> found = new LinkedHashSet<>();
    Deque<Link> open = new ArrayDeque<>(targets(root.losing()));
    while (!open.isEmpty()) {
      for (Member child : children.getOrDefault(open.remove(), List.of())) {
        if (child.head().position() >= root.position() - 1
            && (next == null || child.head().position() < next)
            && child.keyHash() != root.losing().keyHash()
            && found.add(child)) {
          open.addAll(child.targets());
        }
      }
    }
    return found;
  }

  List<Link> targets(RowImage row) {
    return links(row, DeclaredReference::parent, DeclaredReference::to);
  }

  List<Link> parents(RowImage row) {
    return links(row, DeclaredReference::child, DeclaredReference::from);
  }

  /** A reference may hold an integer as text. */
  private List<Link> links(
      RowImage row,
      Function<DeclaredReference, String> table,
      Function<DeclaredReference, List<String>> columns) {
    NamedRow named = new NamedRow(row);
    return references.stream()
        .filter(key -> table.apply(key).equals(Sql.fold(row.table())))
        .map(
            key ->
                new Link(
                    key,
                    named.get(columns.apply(key)).stream().map(ConflictUnits::comparable).toList()))
        .filter(link -> !link.values().contains(SqliteValue.Null.NULL))
        .toList();
  }

  private static SqliteValue comparable(SqliteValue value) {
    OptionalLong number = KeyReference.keyIn(value);
    return number.isPresent() ? new SqliteValue.Int(number.getAsLong()) : value;
  }
}
