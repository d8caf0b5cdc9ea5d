package dev.marmot.node.replication.origin;

import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.WriterTerm;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Chooses the large values whose bytes travel with a change set
 * (docs/internals/sqlite.md#large-values). Confined to one epoch of the origin.
 */
final class NewValues {
  /** Of so many rows, a primary remembers what it has sent. */
  private static final int MOST_ROWS = 10_000;

  private final Predicate<String> revives;
  private final LinkedHashMap<Long, List<LargeValue>> sent = new LinkedHashMap<>();
  private long term;

  /**
   * @param revives whether an update of a table can bring a deleted row back
   */
  NewValues(Predicate<String> revives) {
    this.revives = revives;
  }

  /** Each value once, with the key hash of a row that has it. */
  Map<LargeValue, Long> of(CapturedChanges changes, WriterTerm writers) {
    boolean migrates = !changes.schema().isEmpty() || !changes.checksums().isEmpty();
    if (migrates || term != writers.number()) {
      sent.clear();
      term = writers.number();
    }
    Map<LargeValue, Long> values = new LinkedHashMap<>();
    for (RowImage row : changes.rows()) {
      List<LargeValue> large = LargeValue.among(row.values());
      List<LargeValue> before = writers.hasOneWriter() ? remember(row, large) : List.of();
      for (LargeValue value : large) {
        if (migrates || row.resent() || !(before.contains(value) || isUnchanged(row, value))) {
          values.putIfAbsent(value, row.keyHash());
        }
      }
    }
    return values;
  }

  /** A primary's rows have no before-images, but the standbys have what it has sent last. */
  private List<LargeValue> remember(RowImage row, List<LargeValue> large) {
    List<LargeValue> before = sent.isEmpty() ? null : sent.remove(row.keyHash());
    if (!large.isEmpty()) {
      sent.put(row.keyHash(), large);
    }
    if (sent.size() > MOST_ROWS) {
      sent.pollFirstEntry();
    }
    return before == null ? List.of() : before;
  }

  private boolean isUnchanged(RowImage row, LargeValue value) {
    Edit edit = row.edit();
    return edit.hasBeforeImage()
        && edit.kind() != Edit.Kind.UPSERT
        && !revives.test(row.table())
        && edit.former().stream().noneMatch(it -> value.equals(row.values().get(it.column())));
  }
}
