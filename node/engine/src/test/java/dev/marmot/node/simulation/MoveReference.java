package dev.marmot.node.simulation;

import dev.marmot.node.replication.order.ChangeSetId;
import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Where the rows belong whose keys SQLite chose, as the order log says it: a second and simpler
 * reading than the one under test. Confined to the simulation's thread.
 */
final class MoveReference {
  /** New keys count down from here, and ascend within one change set. */
  private static final long FIRST = 1_000_000_000;

  private record Inserted(int origin, RowKey key) {}

  private record Place(long key, long position) {}

  private final Map<Inserted, Place> places = new HashMap<>();
  private final Map<SampleTable, Long> given = new HashMap<>();
  private final ConflictReference writers;
  private final Coverage coverage;

  MoveReference(ConflictReference writers, Coverage coverage) {
    this.writers = writers;
    this.coverage = coverage;
  }

  /** The rows of an accepted change set, each under the key that everybody has it under. */
  CapturedChanges place(ChangeSetId id, long position, CapturedChanges changes) {
    List<RowImage> moving =
        changes.rows().stream()
            .filter(RowImage::movable)
            .filter(it -> key(id.origin(), changes, SampleTable.key(it)) == number(it))
            .filter(it -> writers.isUnseen(id.origin(), changes, it))
            .toList();
    Map<RowKey, Long> keys = new HashMap<>();
    moving.stream()
        .sorted(Comparator.comparingLong(MoveReference::number).reversed())
        .forEach(
            it ->
                keys.put(
                    SampleTable.key(it),
                    given.merge(SampleTable.of(it), FIRST, (last, first) -> last - 1)));
    moving.forEach(
        it -> move(id, position, it, Objects.requireNonNull(keys.get(SampleTable.key(it)))));
    List<RowImage> rows = new ArrayList<>();
    changes.rows().forEach(image -> rows.add(place(id.origin(), changes, image)));
    return new CapturedChanges(
        rows,
        changes.maxSeq(),
        changes.newest(),
        changes.base(),
        changes.schemaVersion(),
        changes.file(),
        changes.complete());
  }

  private static long number(RowImage image) {
    return image.rowid().orElseThrow();
  }

  private void move(ChangeSetId id, long position, RowImage image, long key) {
    SampleTable table = SampleTable.of(image);
    places.put(new Inserted(id.origin(), SampleTable.key(image)), new Place(key, position));
    coverage.count(Event.MOVED_ROWS);
    if (table == SampleTable.THREAD && !image.tombstone()) {
      writers.renumbered(position, id.origin(), image, table.tombstone(key));
    }
  }

  private RowImage place(int origin, CapturedChanges changes, RowImage image) {
    SampleTable table = SampleTable.of(image);
    RowImage row = image;
    if (!table.references().isEmpty()
        && !image.tombstone()
        && image.values().get(0) instanceof SqliteValue.Int held) {
      long now = key(origin, changes, SampleTable.THREAD.key(held.value()));
      row = image.with(List.of(new SqliteValue.Int(now), image.values().get(1)));
      coverage.count(Event.REFERENCES_THAT_FOLLOW, now == held.value() ? 0 : 1);
    }
    long now = key(origin, changes, SampleTable.key(image));
    if (now == image.rowid().orElseThrow()) {
      return row;
    }
    coverage.count(Event.CHANGES_OF_MOVED_ROWS, image.movable() ? 0 : 1);
    return table.under(row, now);
  }

  /** The key of a row that an origin names when it captures. */
  private long key(int origin, CapturedChanges changes, RowKey name) {
    Place place = places.get(new Inserted(origin, name));
    return place != null && place.position > changes.base() ? place.key : SampleTable.number(name);
  }
}
