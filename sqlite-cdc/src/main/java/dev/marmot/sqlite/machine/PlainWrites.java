package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowRefusedException;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Constraints;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.mirror.Applying;
import dev.marmot.sqlite.mirror.Draft;
import dev.marmot.sqlite.mirror.RowHistory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Writes the rows that no constraint can keep out, without reading them and several at a time.
 * Confined to one change set.
 */
record PlainWrites(ApplyTransaction tx) {
  /** The history decodes a whole batch of deletes at once. */
  private static final long BATCH_BYTES = 256 << 10;

  private Constraints constraints() {
    return tx.merging().constraints();
  }

  /** Of a change set that is not contended; returns the rows of the tables that need more. */
  List<RowImage> inMirror(List<RowImage> rows, Applying applying) {
    Map<String, List<RowImage>> byTable = new LinkedHashMap<>();
    rows.forEach(row -> byTable.computeIfAbsent(row.table(), it -> new ArrayList<>()).add(row));
    List<RowImage> left = new ArrayList<>();
    for (List<RowImage> images : byTable.values()) {
      List<ReplicaRow> table = images.stream().map(tx::row).toList();
      if (table.stream().allMatch(PlainWrites::isPlainDelete)) {
        delete(table, applying);
      } else if (table.get(0).hasUniqueIndexes()
          || table.get(0).isWrittenLast()
          || makesHistory(table)) {
        left.addAll(images);
      } else {
        write(table, applying.changes().origin());
      }
    }
    return left;
  }

  private static boolean isPlainDelete(ReplicaRow row) {
    return row.image().tombstone() && row.image().edit().newKey().isEmpty() && row.held().isEmpty();
  }

  private void delete(List<ReplicaRow> rows, Applying applying) {
    List<RowImage> deleted = new ArrayList<>();
    long bytes = 0;
    for (ReplicaRow row : rows) {
      if (bytes > BATCH_BYTES) {
        RowHistory.addDeletes(tx, applying, deleted);
        deleted.clear();
        bytes = 0;
      }
      Optional<RowImage> former = row.stored();
      try {
        row.delete();
      } catch (RowRefusedException e) {
        row.hold(applying.changes().origin(), e.reason());
      }
      if (former.isPresent()) {
        deleted.add(former.get());
        bytes += Slicer.rawBytes(former.get());
      }
    }
    RowHistory.addDeletes(tx, applying, deleted);
  }

  /** Whether one of a table's rows may leave its key or change a reference. */
  private boolean makesHistory(List<ReplicaRow> table) {
    RowImage first = table.get(0).image();
    boolean referenced = !constraints().to(first.table()).isEmpty();
    Set<Integer> references = new HashSet<>();
    constraints()
        .from(first.table())
        .forEach(it -> references.addAll(Draft.columns(first, it.places())));
    for (ReplicaRow row : table) {
      RowImage image = row.image();
      Edit edit = image.edit();
      boolean matters;
      if (image.tombstone() || image.reusesKey() || !edit.newKey().isEmpty()) {
        matters = true;
      } else if (edit.hasBeforeImage() && edit.kind() != Edit.Kind.UPSERT) {
        matters = edit.former().stream().anyMatch(it -> references.contains(it.column()));
      } else {
        boolean isNew = image.movable() || image.ownership() != RowImage.KeyOwnership.NONE;
        matters = (referenced || !references.isEmpty()) && !isNew && row.stored().isPresent();
      }
      if (matters) {
        return true;
      }
    }
    return false;
  }

  /** For tables without UNIQUE indexes. */
  void write(List<ReplicaRow> rows, int origin) {
    write(rows, origin, other -> {});
  }

  /**
   * The rows are one consistent state, in which two may have swapped a UNIQUE value. So those that
   * are deleted or change such a value make room first.
   *
   * @param origin named by the rows that are rejected
   * @param inTheWay removes another row that has a UNIQUE value of one of them
   */
  void write(List<ReplicaRow> rows, int origin, Consumer<ReplicaRow> inTheWay) {
    List<ReplicaRow> stored = new ArrayList<>(rows.size());
    for (ReplicaRow row : rows) {
      row.unhold();
      try {
        if (row.image().tombstone()) {
          row.delete();
          continue;
        } else if (row.hasUniqueIndexes()) {
          row.vacate();
        }
        stored.add(row);
      } catch (RowRefusedException e) {
        row.hold(origin, e.reason());
      }
    }
    stored.sort(Comparator.comparing(ReplicaRow::isWrittenLast));
    tx.writeAhead(stored.stream().filter(it -> !it.hasUniqueIndexes()).toList());
    for (ReplicaRow row : stored) {
      try {
        row.colliders().forEach(inTheWay);
        store(row, origin);
      } catch (RowRefusedException e) {
        row.hold(origin, e.reason());
      }
    }
  }

  /** Writes the image of a row, or rejects it where SQLite refuses it. */
  static void store(ReplicaRow row, int origin) {
    if (row.write() instanceof WriteResult.Refused refused) {
      row.hold(origin, refused.reason());
    }
  }
}
