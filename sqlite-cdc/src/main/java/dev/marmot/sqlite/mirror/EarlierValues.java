package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.MissingValues.Gap;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.mirror.RowHistory.Stay;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The values that updates have replaced, for as long as the writer window has their positions. A
 * new constraint returns a row to them (docs/internals/merging.md#new-constraints). The keys that a
 * migration has inserted are kept with them, as tombstones. Confined to one transaction of a
 * mirror.
 */
public record EarlierValues(ApplyTransaction tx) {
  /** A larger value is not kept, so the history stays small beside the rows. */
  private static final int MAX_VALUE_BYTES = 1_024;

  /**
   * Stands for such a value in an inverse, where the update has set NULL. No kept value equals it.
   */
  private static final SqliteValue NOT_KEPT = new SqliteValue.Blob(new byte[MAX_VALUE_BYTES + 1]);

  private MergeTarget target() {
    return tx.merging();
  }

  /**
   * Call before the rows are written. It also keeps their {@link WriteTimes}.
   *
   * @param contended if so, only the decision tells which values are replaced
   */
  public void keep(Applying applying, List<RowImage> rows, boolean contended) {
    WriteTimes.keep(tx, applying, rows);
    List<RowImage> inverses = new ArrayList<>();
    for (RowImage row : rows) {
      Edit edit = row.edit();
      if (isSeed(applying, row)) {
        inverses.add(row.keyOnly());
      } else if (!contended && edit.isWhole()) {
        ReplicaRow written = tx.row(row);
        written
            .stored()
            .flatMap(it -> asPatch(it, written))
            .ifPresent(patch -> inverses.add(inverse(patch)));
      } else if (!contended
          && edit.isPatch()
          && edit.kind() != Edit.Kind.UPSERT
          && !edit.former().isEmpty()) {
        inverses.add(inverse(row));
      }
    }
    add(applying, inverses);
  }

  private void add(Applying applying, List<RowImage> inverses) {
    if (!inverses.isEmpty()) {
      target().decisions().addInverses(applying.position(), applying.changes().file(), inverses);
    }
  }

  /** Call after the decision. A row can change its values together with its key. */
  void keepDecided(Applying applying, List<Change> changes, boolean contended) {
    List<RowImage> inverses = target().scratch().rows();
    for (Change change : changes) {
      if (!change.isDerived() && (contended || Change.moves(change.former(), change.row()))) {
        asPatch(change.former(), tx.row(change.row()))
            .filter(it -> !it.edit().former().isEmpty())
            .ifPresent(it -> inverses.add(inverse(it)));
      }
    }
    target().scratch().pages(inverses).forEach(page -> add(applying, page));
  }

  /**
   * Keeps the values that have lost to newer ones, for their own file alone. Its next migration may
   * rely on them.
   */
  void keepOutdated(Applying applying, Stream<Conflict> entries) {
    List<RowImage> patches = target().scratch().rows();
    entries
        .map(Conflict::losing)
        .filter(it -> it.edit().isPatch())
        .forEach(
            lost -> {
              List<Edit.Former> values =
                  lost.edit().former().stream()
                      .map(
                          it -> new Edit.Former(it.column(), lost.values().get(it.column()), false))
                      .toList();
              patches.add(
                  inverse(lost.edited(new Edit(Edit.Kind.PATCH, values), false))
                      .under(lost.key(), outdated(lost.keyHash(), applying.changes().file())));
            });
    target()
        .scratch()
        .pages(patches)
        .forEach(page -> target().decisions().addInverses(applying.position(), 0, page));
  }

  /** Stands for a key in a file's outdated writes. It is its own inverse. */
  private static long outdated(long keyHash, long file) {
    return keyHash ^ file;
  }

  private boolean isSeed(Applying applying, RowImage row) {
    return !applying.changes().schema().isEmpty()
        && RepeatedSeeds.isSeed(row)
        && tx.row(row).stored().isEmpty();
  }

  private Optional<RowImage> asPatch(RowImage before, ReplicaRow row) {
    RowImage image = row.image();
    return Optional.of(before)
        .filter(it -> !it.tombstone() && !image.tombstone())
        .filter(
            it -> it.shape().equals(image.shape()) && it.values().size() == image.values().size())
        .flatMap(it -> target().groups(row).map(groups -> groups.diff(it.values(), image.values())))
        .map(edit -> image.edited(edit, false));
  }

  /** The patch that undoes this one; it has no other values. */
  private static RowImage inverse(RowImage patch) {
    SqliteValue[] values = new SqliteValue[patch.values().size()];
    Arrays.fill(values, SqliteValue.Null.NULL);
    List<Edit.Former> columns = new ArrayList<>(patch.edit().former().size());
    for (Edit.Former former : patch.edit().former()) {
      if (isSmall(former.value())) {
        values[former.column()] = former.value();
        SqliteValue now =
            former.counter() ? patch.values().get(former.column()) : SqliteValue.Null.NULL;
        columns.add(new Edit.Former(former.column(), now, former.counter()));
      } else if (patch.values().get(former.column()) == SqliteValue.Null.NULL) {
        columns.add(new Edit.Former(former.column(), NOT_KEPT, false));
      }
    }
    return patch.plain().with(List.of(values)).edited(new Edit(Edit.Kind.PATCH, columns), false);
  }

  private static boolean isSmall(SqliteValue value) {
    return !(value instanceof LargeValue) && Slicer.bytes(value) <= MAX_VALUE_BYTES;
  }

  /** The values that a column had before these inverses' updates, the newest first. */
  List<SqliteValue> of(Gap gap, List<RowImage> inverses) {
    List<SqliteValue> values = new ArrayList<>();
    for (RowImage inverse : inverses) {
      RowImage fitted = tx.row(inverse).image();
      for (Edit.Former former : fitted.edit().former()) {
        if (former.column() != gap.place()) {
          continue;
        }
        if (former.value().equals(NOT_KEPT)) {
          values.add(NOT_KEPT);
        } else {
          boolean wasNull = target().missingValues().gaps(inverse).contains(gap);
          values.add(wasNull ? SqliteValue.Null.NULL : fitted.values().get(gap.place()));
        }
      }
    }
    return values;
  }

  /** Whether a NULL can return to one of those values. */
  static boolean isKept(SqliteValue value) {
    return value != SqliteValue.Null.NULL && isSmall(value);
  }

  /**
   * For each of these rows, the inverses of all other files from a position on, the newest first.
   */
  Function<RowImage, List<RowImage>> since(
      List<RowImage> rows, long oldest, long file, RowHistory history) {
    Set<Long> wanted =
        rows.stream()
            .flatMap(it -> history.stays(it).stream())
            .map(Stay::keyHash)
            .collect(Collectors.toSet());
    return find(
        oldest, file, history, keyHash -> wanted.contains(keyHash) ? oldest - 1 : Long.MAX_VALUE);
  }

  /**
   * For a row, the patches that undo the updates which an origin had not seen, the newest first.
   * Its own outdated writes follow, so that the row ends as it is in that file.
   */
  Function<RowImage, List<RowImage>> unseenBy(
      ChangeSet changes, long windowStart, RowHistory history) {
    long oldest = Math.max(windowStart, changes.shownOfAll() + 1);
    return find(
        oldest,
        changes.file(),
        history,
        hash ->
            Math.min(
                changes.shownOrOthers(hash),
                changes.shownOrOthers(outdated(hash, changes.file()))));
  }

  /** The keys that each migration has inserted which an origin had not seen, the oldest first. */
  Collection<List<RowImage>> seedsUnseenBy(ChangeSet changes, WriterWindow window) {
    long start = Math.max(window.start(), target().phase().decidedSince());
    Map<Long, List<RowImage>> found = new TreeMap<>();
    target()
        .decisions()
        .forEachInverse(
            Math.max(start, changes.seenBySchema() + 1),
            changes.file(),
            (inverse, position) -> {
              if (inverse.tombstone()) {
                found.computeIfAbsent(position, _ -> new ArrayList<>()).add(inverse);
              }
            });
    return found.values();
  }

  /** The history can be larger than the heap. */
  private Function<RowImage, List<RowImage>> find(
      long oldest, long file, RowHistory history, LongUnaryOperator seen) {
    Map<Long, Long> counts = target().scratch().map();
    Map<Place, Inverse> found = target().scratch().map();
    target()
        .decisions()
        .forEachInverse(
            oldest,
            file,
            (inverse, position) -> {
              if (!inverse.tombstone() && position > seen.applyAsLong(inverse.keyHash())) {
                long count = counts.merge(inverse.keyHash(), 1L, Long::sum);
                found.put(new Place(inverse.keyHash(), count), new Inverse(position, inverse));
              }
            });
    Function<Stay, Stream<Inverse>> during =
        stay ->
            LongStream.rangeClosed(1, counts.getOrDefault(stay.keyHash(), 0L))
                .mapToObj(
                    number -> Objects.requireNonNull(found.get(new Place(stay.keyHash(), number))))
                .filter(it -> stay.includes(it.position()));
    return row -> {
      List<Stay> stays = history.stays(row);
      List<Inverse> outdated =
          stays.stream()
              .map(it -> new Stay(outdated(it.keyHash(), file), it.from(), it.before()))
              .flatMap(during)
              .toList();
      return Stream.concat(stays.stream().flatMap(during), outdated.reversed().stream())
          .map(it -> it.patch().under(row.key(), row.keyHash()))
          .toList();
    };
  }

  private record Place(long keyHash, long number) {}

  private record Inverse(long position, RowImage patch) {}
}
