package dev.marmot.node.simulation;

import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import org.jspecify.annotations.Nullable;

/**
 * What an application has written, and is not sent yet, references the same rows before and after
 * an apply transaction, whatever their keys are then. Stateless.
 */
final class ReferenceChecker {
  private ReferenceChecker() {}

  static void check(int node, MemoryFile before, MemoryFile after) {
    for (RowKey key : after.pending().keySet()) {
      @Nullable RowImage row = after.rows.get(key);
      if (row == null) {
        continue;
      }
      for (KeyReference reference : SampleTable.of(row).references()) {
        @Nullable RowImage meant = referenced(before, sameWrite(before, row), reference);
        @Nullable RowImage now = meant == null ? null : sameWrite(after, meant);
        Violation.check(
            now == null || now.equals(referenced(after, row, reference)),
            "n%d at %d: %s referenced what is %s now, and does not any more",
            node,
            after.position,
            Trace.text(row),
            now == null ? "gone" : Trace.text(now));
      }
    }
  }

  /** The row that the same write has made in another state. */
  private static @Nullable RowImage sameWrite(MemoryFile file, RowImage row) {
    return file.rows.values().stream()
        .filter(other -> SampleTable.token(other) == SampleTable.token(row))
        .findFirst()
        .orElse(null);
  }

  private static @Nullable RowImage referenced(
      MemoryFile file, @Nullable RowImage row, KeyReference reference) {
    return row != null && row.values().get(reference.at()) instanceof SqliteValue.Int held
        ? file.rows.get(SampleTable.named(reference.table()).key(held.value()))
        : null;
  }
}
