package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.schema.NameIds;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Recognises the deletes of an expiry job that has read stale rows
 * (docs/concepts/conflicts.md#expiry-jobs). Confined to one change set in a mirror.
 */
public final class StaleSweeps {
  /** So many updated rows that one change set deletes suggest such a job. */
  public static final int ROWS = 10;

  /** A healthy node applies an update sooner than this. */
  private static final long STALE_MILLIS = 5_000;

  private static final long SECOND_MILLIS = 1_000;

  private final WriteTimes times;
  private final WriterWindow window;
  private final ProtocolRules rules;
  private final ChangeSet changes;

  /** By the identity of their table; null until a delete meets an update. */
  private @Nullable Map<Long, Deletes> tables;

  private static final class Deletes {
    /** A backlog has a node's logouts too, which the times tell from the job. */
    private final Map<Long, Integer> bySecond = new HashMap<>();

    private int ofUpdatedRows;

    /** The origin had seen the writes of all those rows up to this position. */
    private long seen = Long.MAX_VALUE;

    /** When the first update after that was captured. */
    private OptionalLong missed = OptionalLong.empty();

    int around(long millis) {
      long second = millis / SECOND_MILLIS;
      return bySecond.getOrDefault(second - 1, 0)
          + bySecond.getOrDefault(second, 0)
          + bySecond.getOrDefault(second + 1, 0);
    }
  }

  StaleSweeps(WriteTimes times, WriterWindow window, ProtocolRules rules, ChangeSet changes) {
    this.times = times;
    this.window = window;
    this.rules = rules;
    this.changes = changes;
  }

  /** Whether this delete is one of such a job, and its row was updated. */
  boolean includes(RowImage delete) {
    if (!isUpdated(delete)) {
      return false;
    }
    tables = tables == null ? count() : tables;
    Deletes all = tables.get(NameIds.table(delete.shape()));
    return all != null
        && all.around(delete.writtenMillis()) >= ROWS
        && all.missed.stream().anyMatch(it -> delete.writtenMillis() - it >= STALE_MILLIS);
  }

  private boolean isUpdated(RowImage row) {
    WriterEntry last = window.lastWriter(row.keyHash(), changes.origin(), changes.file());
    return last != null
        && (last.sort().isPatch() || last.sort() == WriterEntry.Sort.UPDATED_WHOLE)
        && window.isUnseen(changes, row, rules);
  }

  private Map<Long, Deletes> count() {
    Map<Long, Deletes> found = new HashMap<>();
    for (RowImage row : changes.rows()) {
      if (WriteTimes.isTimedDelete(row)) {
        Deletes all = found.computeIfAbsent(NameIds.table(row.shape()), _ -> new Deletes());
        all.bySecond.merge(row.writtenMillis() / SECOND_MILLIS, 1, Integer::sum);
        if (isUpdated(row)) {
          all.ofUpdatedRows++;
          all.seen = Math.min(all.seen, changes.shownOrOthers(row.keyHash()));
        }
      }
    }
    found.values().removeIf(all -> all.ofUpdatedRows < ROWS);
    found.values().forEach(all -> all.missed = times.firstCaptureAfter(all.seen));
    return found;
  }
}
