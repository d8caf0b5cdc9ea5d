package dev.marmot.sqlite.mirror;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowRefusedException;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Constraints;
import dev.marmot.sqlite.apply.Constraints.Collision;
import dev.marmot.sqlite.file.scratch.Scratch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Writes as much of a set of changes as keys and UNIQUE indexes allow
 * (docs/internals/merging.md#unique-values). The former rows fit together, and a change only yields
 * towards its former row, so this ends without removing one. Confined to one apply transaction.
 */
public final class Fit {
  /**
   * What becomes of a change that cannot be written. Each method gives it another row, or holds it.
   */
  public interface Rules {
    /** The change {@linkplain Change#claims claims} a value that another row has. */
    void collides(Change change, Collision collision);

    /** SQLite refuses the row itself. */
    void refused(Change change, String reason);
  }

  private final ApplyTransaction tx;
  private final Constraints constraints;
  private final int origin;
  private final Versions versions;
  private final List<Change> changes;

  /** By the number of each change. */
  private final List<Place> places;

  private final Map<Long, Change> byKey;
  private final Map<Long, Change> byFormerKey;

  /** Those from {@link #next} on wait to be written. */
  private final List<Change> queue;

  private int next;
  private Set<Change> unchecked;

  /**
   * Where a change stands in its table.
   *
   * @param settled false while it is in the queue
   * @param vacated whether the stored row has left its table, but not its key
   */
  private record Place(RowImage stored, boolean settled, boolean vacated) {}

  /**
   * @param origin named by the rows that are rejected
   */
  public Fit(ApplyTransaction tx, int origin) {
    this.tx = tx;
    this.constraints = tx.merging().constraints();
    this.origin = origin;
    Scratch scratch = tx.merging().scratch();
    this.versions = new Versions(scratch);
    this.changes = scratch.list();
    this.places = scratch.list();
    this.byKey = scratch.map();
    this.byFormerKey = scratch.map();
    this.queue = scratch.list();
    this.unchecked = scratch.set();
  }

  /** Adds a change whose former row is stored. */
  @CanIgnoreReturnValue
  public Change add(RowImage former, RowImage wanted, Change.Source source) {
    return add(former, wanted, source, former);
  }

  @CanIgnoreReturnValue
  Change add(RowImage former, RowImage wanted, Change.Source source, RowImage stored) {
    Change change = versions.add(former, wanted, source);
    changes.add(change);
    places.add(new Place(stored, false, false));
    if (!stored.tombstone()) {
      byKey.put(stored.keyHash(), change);
    }
    if (!former.tombstone()) {
      byFormerKey.put(former.keyHash(), change);
    }
    unchecked.add(change);
    queue.add(change);
    return change;
  }

  /** The change is to have another row. */
  public void set(Change change, RowImage row) {
    versions.give(change.number(), row);
    enqueue(change);
  }

  /** Its row is tried again. */
  void enqueue(Change change) {
    Place place = place(change);
    unchecked.add(change);
    if (place.settled()) {
      places.set(change.number(), new Place(place.stored(), false, place.vacated()));
      queue.add(change);
    }
  }

  private Place place(Change change) {
    return places.get(change.number());
  }

  /** In the order in which they were added. */
  List<Change> changes() {
    return changes;
  }

  /** The change whose row is stored under a key. */
  public Optional<Change> under(RowImage key) {
    return Optional.ofNullable(byKey.get(key.keyHash()));
  }

  /** The change whose former row had a key. */
  Optional<Change> formerly(RowImage key) {
    return Optional.ofNullable(byFormerKey.get(key.keyHash()));
  }

  /** Whether the table has the change's present row. */
  public boolean isSettled(Change change) {
    return place(change).settled();
  }

  /** Whether that is so for all changes. */
  boolean isSettled() {
    return next == queue.size();
  }

  /** Returns the changes that were added, or have got another row, since the last call. */
  public Set<Change> write(Rules rules) {
    while (!isSettled()) {
      Change change = queue.get(next++);
      Place place = place(change);
      places.set(change.number(), new Place(place.stored(), true, place.vacated()));
      try {
        if (change.row().tombstone()) {
          remove(change);
        } else if (place.vacated() || !place.stored().sameContent(change.row())) {
          write(change, rules);
        }
      } catch (RowRefusedException e) {
        rules.refused(change, e.reason());
      }
    }
    Set<Change> changed = unchecked;
    unchecked = tx.merging().scratch().set();
    return changed;
  }

  private void write(Change change, Rules rules) {
    RowImage row = change.row();
    for (Collision collision : collisions(change)) {
      Change other = byKey.get(collision.other().keyHash());
      if (other != null && (other.equals(change) || place(other).stored().tombstone())) {
        continue;
      }
      if (other != null
          && (!isSettled(other) || (!change.claims(collision) && other.claims(collision)))) {
        makeRoom(other, row);
      } else if (other != null || tx.row(collision.other()).stored().isPresent()) {
        rules.collides(change, collision);
        return;
      }
    }
    if (place(change).stored().keyHash() != row.keyHash()) {
      remove(change);
    }
    if (tx.row(row).write() instanceof WriteResult.Refused refused) {
      rules.refused(change, refused.reason());
    } else {
      places.set(change.number(), new Place(row, true, false));
      byKey.put(row.keyHash(), change);
    }
  }

  /** The key counts as one more index. */
  private List<Collision> collisions(Change change) {
    RowImage row = change.row();
    List<Collision> found = new ArrayList<>(0);
    Change holder = byKey.get(row.keyHash());
    (holder == null ? tx.row(row).stored() : Optional.of(place(holder).stored()))
        .ifPresent(other -> found.add(new Collision(other, List.of(), true)));
    found.addAll(constraints.collisions(row));
    return found;
  }

  /** A row that stays under its key keeps its rowid. */
  private void makeRoom(Change other, RowImage wanted) {
    RowImage stored = place(other).stored();
    RowImage coming = isSettled(other) ? other.former() : other.row();
    boolean stays =
        !coming.tombstone()
            && coming.keyHash() == stored.keyHash()
            && wanted.keyHash() != stored.keyHash();
    if (stays) {
      tx.row(coming).vacate();
    }
    if (stays && tx.row(stored).stored().isEmpty()) {
      places.set(other.number(), new Place(stored, isSettled(other), true));
    } else {
      remove(other);
    }
    enqueue(other);
  }

  private void remove(Change change) {
    RowImage stored = place(change).stored();
    if (!stored.tombstone()) {
      tx.row(stored).delete();
      byKey.remove(stored.keyHash());
      places.set(change.number(), new Place(stored.keyOnly(), isSettled(change), false));
    }
  }

  /** Keeps the change's row as a rejected one, which counts as written. */
  public void hold(Change change, String reason) {
    RowImage row = change.row();
    if (place(change).vacated() || place(change).stored().keyHash() != row.keyHash()) {
      remove(change);
    }
    tx.row(row).hold(origin, reason);
    byKey.putIfAbsent(row.keyHash(), change);
  }
}
