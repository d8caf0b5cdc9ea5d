package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.MissingValues;
import dev.marmot.sqlite.apply.MissingValues.Gap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Finds the values of the ordered rows that the author of a schema change had not seen, and to
 * which the conversion has given a mere fill (docs/internals/schema.md#rows-that-lack-a-value). It
 * writes nothing. Confined to one decision.
 */
final class IncompleteRows {
  private final ApplyTransaction tx;
  private final MissingValues missing;
  private final WriterWindow window;
  private final ChangeSet changes;
  private final RowHistory history;
  private final Map<Long, RowImage> authors = new HashMap<>();

  /** The position up to which the migration had seen the rows. */
  private final long seen;

  /**
   * What becomes of a row.
   *
   * @param written as it was before the schema change
   * @param ordered as it is now
   * @param wanted empty if it lacks a value
   * @param nulls those that a write has lost
   * @param keepsFill whether one of them could not return to its former value
   */
  record Completion(
      RowImage written,
      RowImage ordered,
      Optional<RowImage> wanted,
      List<Gap> nulls,
      boolean keepsFill) {}

  IncompleteRows(ApplyTransaction tx, WriterWindow window, ChangeSet changes, RowHistory history) {
    this.tx = tx;
    this.missing = tx.merging().missingValues();
    this.window = window;
    this.changes = changes;
    this.history = history;
    this.seen = changes.seenBySchema();
  }

  /** Only the rows that change or lose something. */
  List<Completion> find() {
    List<RowImage> rows = missing.beforeChange();
    if (rows.isEmpty()) {
      return List.of();
    }
    changes.rows().forEach(it -> authors.put(it.keyHash(), it));
    long oldest = Math.max(seen + 1, Math.max(window.start(), tx.merging().phase().decidedSince()));
    Function<RowImage, List<RowImage>> inverses =
        new EarlierValues(tx).since(rows, oldest, changes.file(), history);
    return rows.stream()
        .sorted(Comparator.comparingLong(RowImage::keyHash))
        .flatMap(it -> complete(it, inverses.apply(it)).stream())
        .filter(
            it -> !it.nulls().isEmpty() || it.wanted().filter(it.ordered()::sameContent).isEmpty())
        .toList();
  }

  private Optional<Completion> complete(RowImage written, List<RowImage> inverses) {
    RowImage ordered = Decider.ordered(tx, tx.row(written));
    List<Gap> gaps = missing.gaps(written);
    if (gaps.isEmpty() || ordered.values().size() != ordered.shape().columns().size()) {
      return Optional.empty();
    }
    WriterEntry writer = window.lastWriter(written.keyHash());
    if (writer == null
        || writer.file() == changes.file()
        || window.insertedAt(written.keyHash(), seen, changes.origin(), changes.file()) < 0) {
      return Optional.of(withoutNulls(written, ordered, gaps, inverses));
    }
    Optional<RowImage> wanted =
        underFormerKey(ordered)
            .map(it -> MissingValues.takenFrom(it, ordered, gaps))
            .or(() -> missing.withDefaults(ordered, gaps, writer.file(), changes.capturedMillis()));
    List<Gap> nulls = gaps.stream().filter(Gap::wasNull).toList();
    return Optional.of(new Completion(written, ordered, wanted, nulls, false));
  }

  /** The author's version of a row whose key has changed. It sends none that has the fills. */
  private Optional<RowImage> underFormerKey(RowImage row) {
    return history.steps(row).stream()
        .filter(it -> Change.moves(it.before(), it.after()))
        .reduce((newer, older) -> older)
        .flatMap(
            first ->
                Optional.ofNullable(authors.get(first.before().keyHash()))
                    .map(it -> tx.row(it).image())
                    .or(() -> Optional.of(row).filter(it -> !changes.unfinished())))
        .filter(it -> !it.tombstone());
  }

  /** The author has provided for the NULLs that it had seen. Each other one is undone. */
  private Completion withoutNulls(
      RowImage written, RowImage ordered, List<Gap> gaps, List<RowImage> inverses) {
    List<SqliteValue> values = new ArrayList<>(ordered.values());
    List<Gap> nulls = new ArrayList<>();
    boolean keepsFill = false;
    for (Gap gap : gaps) {
      List<SqliteValue> earlier = new EarlierValues(tx).of(gap, inverses);
      if (!gap.wasNull() || earlier.isEmpty() || earlier.getLast() == SqliteValue.Null.NULL) {
        continue;
      }
      nulls.add(gap);
      if (values.get(gap.place()).equals(gap.column().fill())) {
        Optional<SqliteValue> value = earlier.stream().filter(EarlierValues::isKept).findFirst();
        value.ifPresent(it -> values.set(gap.place(), it));
        keepsFill |= value.isEmpty();
      }
    }
    return new Completion(written, ordered, Optional.of(ordered.with(values)), nulls, keepsFill);
  }
}
