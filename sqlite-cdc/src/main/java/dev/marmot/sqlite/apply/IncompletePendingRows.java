package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.MissingValues.Gap;
import dev.marmot.sqlite.migration.apply.RemovedRows.LocalRow;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Completes the pending rows to which another node's schema change has given a mere fill
 * (docs/internals/schema.md#rows-that-lack-a-value). The mirror cannot, since they would be sent
 * with that fill. Confined to the transaction of the change.
 */
final class IncompletePendingRows {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final PendingRowRepairs pending;
  private final Map<Long, LocalRow> setAside;
  private final long millis;

  /**
   * @param millis the time for a default that reads the clock
   */
  IncompletePendingRows(ApplyTransaction tx, PendingRowRepairs pending, long millis) {
    this.tx = tx;
    this.target = tx.merging();
    this.pending = pending;
    this.setAside = pending.setAside();
    this.millis = millis;
  }

  /**
   * Returns the pending rows that are out of their tables afterwards.
   *
   * @param aside those that are out of them now
   */
  List<LocalRow> complete(List<LocalRow> aside) {
    aside.forEach(it -> setAside.put(it.image().keyHash(), it));
    for (RowImage written : target.missingValues().beforeChange()) {
      ReplicaRow row = tx.row(written);
      List<Gap> gaps = target.missingValues().gaps(written);
      Optional<RowImage> local =
          setAside.containsKey(written.keyHash()) ? Optional.of(row.image()) : row.stored();
      if (!gaps.isEmpty() && local.isPresent() && pending.isPending(row)) {
        complete(new LocalRow(local.get(), written), gaps);
      }
    }
    return pending.finish();
  }

  private void complete(LocalRow local, List<Gap> gaps) {
    ReplicaRow row = tx.row(local.image());
    ReplicaRow former = target.underFormerKey(row).orElse(row);
    Optional<RowImage> earlier = pending.ordered(former);
    List<Gap> nulls = gaps.stream().filter(Gap::wasNull).toList();
    if (pending.isInserted(former) || earlier.filter(RowImage::tombstone).isPresent()) {
      completeNew(local, gaps);
    } else if (earlier.isPresent()) {
      RowImage wanted = MissingValues.takenFrom(earlier.get(), local.image(), gaps);
      RowImage seen = target.seen(former).filter(it -> !it.tombstone()).orElse(earlier.get());
      logNulls(
          wanted,
          nulls.stream().filter(it -> hadValue(local.image(), seen, earlier.get(), it)).toList());
      if (!wanted.sameContent(local.image())) {
        pending.replace(new LocalRow(wanted, local.written()));
      }
    } else {
      logNulls(local.image(), nulls); // the author has sent no value, so its row has the fill
    }
  }

  /** It is not sent again, since the mirror completes a version in flight by itself. */
  private void completeNew(LocalRow local, List<Gap> gaps) {
    Optional<RowImage> wanted =
        target.missingValues().withDefaults(local.image(), gaps, tx.state().file(), millis);
    if (wanted.isEmpty()) {
      pending.remove(local.image(), local.written(), Reason.DROPPED);
      return;
    }
    logNulls(wanted.get(), gaps.stream().filter(Gap::wasNull).toList());
    setAside.remove(local.image().keyHash());
    pending.replace(new LocalRow(wanted.get(), local.written()));
  }

  /**
   * Whether the application has set the NULL. A before-image shows the fill for a NULL too, but
   * then the author has usually sent another value.
   */
  private boolean hadValue(RowImage local, RowImage seen, RowImage earlier, Gap gap) {
    SqliteValue fill = gap.column().fill();
    if (!local.values().get(gap.place()).equals(fill)) {
      return false; // it has taken that value, as a column that was not written does
    }
    return !seen.values().get(gap.place()).equals(fill)
        || (earlier.values().get(gap.place()).equals(fill)
            && !target.missingValues().hasRightFill(seen, gap));
  }

  private void logNulls(RowImage row, List<Gap> nulls) {
    if (!nulls.isEmpty()) {
      pending.log(MissingValues.lostNulls(row, nulls), Reason.UNDONE);
    }
  }
}
