package dev.marmot.sqlite.mirror;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.capture.patch.StoredTimes;
import dev.marmot.sqlite.capture.patch.StoredTimes.Write;
import dev.marmot.sqlite.file.document.ValueHash;
import dev.marmot.sqlite.schema.NameIds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BinaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds the concurrent writes whose values an ordered row has, and their times
 * (docs/internals/merging.md#times). A write is found by its value, so one that has lost or was
 * undone has no say. Confined to one change set in a mirror.
 */
record WriteTimes(ApplyTransaction tx, WriterWindow window, Applying applying) {
  private static final Hasher64 XXH3 = Hashing.xxh3_64();
  static final BinaryOperator<Write> NEWER = BinaryOperator.maxBy(Write.BY_TIME);

  /** Keeps the times of these rows of a change set. */
  static void keep(ApplyTransaction tx, Applying applying, List<RowImage> rows) {
    ChangeSet changes = applying.changes();
    StoredTimes.Values values = new StoredTimes.Values(changes.origin(), changes.capturedMillis());
    Map<TableShape, Table> tables = new HashMap<>();
    for (RowImage row : rows) {
      if (!row.resent() && row.edit().kind() != Edit.Kind.NONE) {
        tables
            .computeIfAbsent(row.shape(), _ -> new Table(tx, row))
            .add(row, row.over() ? -1 : changes.base(), values);
      }
      if (values.isFull()) {
        tx.merging().times().add(applying.position(), changes.file(), values);
        values = new StoredTimes.Values(changes.origin(), changes.capturedMillis());
      }
    }
    if (!values.isEmpty()) {
      tx.merging().times().add(applying.position(), changes.file(), values);
    }
  }

  /** Chooses the values of a table that a later write can meet. */
  private static final class Table {
    private final Hashes hashes;
    private final boolean overwrites;
    private final List<Integer> untimed;

    /** Whether a new row can meet another one by its UNIQUE value. */
    private final boolean unique;

    Table(ApplyTransaction tx, RowImage first) {
      ReplicaRow row = tx.row(first);
      hashes = new Hashes(first.shape());
      overwrites = tx.merging().overwrites(row.image().table());
      unique = row.hasUniqueIndexes();
      untimed = untimed(tx, first);
    }

    void add(RowImage row, long seen, StoredTimes.Values values) {
      Edit edit = row.edit();
      if (row.tombstone()) {
        if (overwrites && isTimedDelete(row)) {
          values.begin(row.writtenMillis(), seen);
          values.add(row.keyHash());
        }
      } else if (edit.isPatch()) {
        values.begin(row.writtenMillis(), seen);
        boolean all = !edit.hasBeforeImage() || edit.kind() == Edit.Kind.UPSERT;
        for (Edit.Former former : edit.former()) {
          if (!former.counter()
              && (all || !former.value().equals(row.values().get(former.column())))) {
            values.add(hashes.of(row, former.column()));
          }
        }
      } else if (edit.isWhole()) {
        values.begin(row.writtenMillis(), seen);
        for (int column = 0; column < row.values().size(); column++) {
          values.add(hashes.of(row, column));
        }
      } else if (!edit.hasMovedValues() && (overwrites || unique || !row.movable())) {
        // An insert that has lost may share single values with the row that stays.
        values.begin(row.writtenMillis(), seen);
        values.add(hashes.ofRow(row, untimed));
      }
    }
  }

  /** Hashes the values of one shape. A column keeps its hashes when it is renamed. */
  private static final class Hashes {
    private final TableShape shape;
    private final long[] ids;
    private final HashStream64 stream = XXH3.hashStream();

    Hashes(TableShape shape) {
      this.shape = shape;
      this.ids = new long[shape.columns().size()];
    }

    long id(int column) {
      if (ids[column] == 0) {
        List<Long> given = shape.ids().columns();
        ids[column] =
            given.isEmpty()
                ? NameIds.column(NameIds.table(shape), shape.columns().get(column))
                : given.get(shape.keyColumns().size() + column);
      }
      return ids[column];
    }

    /** Without NULLs, so that it outlasts a new column. */
    long ofRow(RowImage row, List<Integer> untimed) {
      long sum = ~row.keyHash();
      for (int column = 0; column < ids.length; column++) {
        boolean counts =
            !untimed.contains(column) && row.values().get(column) != SqliteValue.Null.NULL;
        sum += counts ? of(row, column) : 0;
      }
      return sum;
    }

    long of(RowImage row, int column) {
      return of(row, column, row.values().get(column));
    }

    long of(RowImage key, int column, SqliteValue value) {
      ValueHash.add(value, stream.reset().putLong(key.keyHash()).putLong(id(column)));
      return stream.getAsLong();
    }
  }

  /** Whether an application has deleted the row at a known time, and has not changed its key. */
  static boolean isTimedDelete(RowImage row) {
    return row.edit().kind() == Edit.Kind.DELETE
        && row.edit().newKey().isEmpty()
        && row.writtenMillis() != 0;
  }

  /** The columns that can change without a write that has a time: counters and references. */
  private static List<Integer> untimed(ApplyTransaction tx, RowImage row) {
    List<Integer> columns = new ArrayList<>();
    tx.merging().groups(tx.row(row)).ifPresent(it -> columns.addAll(it.counters()));
    tx.merging()
        .constraints()
        .from(row.table())
        .forEach(it -> columns.addAll(Draft.columns(row, it.places())));
    return columns;
  }

  private ChangeSet changes() {
    return applying.changes();
  }

  /** All mirrors have the same times from this position on. */
  private long start() {
    return Math.max(window.start(), tx.merging().phase().decidedSince());
  }

  /**
   * By column, the writes that an update or delete had not seen, and whose values it would replace.
   */
  Map<Integer, Write> rivals(RowImage sent, RowState key) {
    RowImage ordered = key.ordered();
    Edit edit = sent.edit();
    if (sent.resent() || !isReadable(ordered) || edit.kind() == Edit.Kind.INSERT) {
      return Map.of();
    }
    if (sent.tombstone()) {
      return isTimedDelete(sent) && tx.merging().overwrites(sent.table())
          ? ofAllColumns(ordered, seen(sent))
          : Map.of();
    }
    RowImage row = sent.with(RowPatches.valuesFor(ordered, sent));
    if (!edit.hasBeforeImage() || edit.kind() == Edit.Kind.UPSERT) {
      return ofAllColumns(row, seen(sent));
    }

    Hashes hashes = new Hashes(row.shape());
    Map<Integer, Write> rivals =
        tx.merging().overwrites(row.table())
            ? ofInsert(row, hashes, changes().shownOrOthers(row.keyHash()))
            : new HashMap<>();
    for (Edit.Former former : edit.former()) {
      int column = former.column();
      boolean differs = !former.value().equals(row.values().get(column));
      if (!former.counter() && (differs || key.race().overwrites())) {
        // A value that equals the former one can have been set again after the base.

        long seen =
            differs ? seen(sent, hashes.of(sent, column, former.value())) : changes().base();
        newest(hashes.of(row, column), seen).ifPresent(it -> rivals.merge(column, it, NEWER));
      }
    }
    return rivals;
  }

  /**
   * The writes of a row's values that the origin had not seen, if they were made under this key.
   */
  Map<Integer, Write> unseen(RowImage row) {
    return isReadable(row) ? ofAllColumns(row, changes().shownOrOthers(row.keyHash())) : Map.of();
  }

  /** Keeps another node's write of a value again, under the key that the row has got. */
  void carry(RowImage row, int column, Write write) {
    StoredTimes.Values values = new StoredTimes.Values(write.origin(), changes().capturedMillis());
    values.begin(write.millis(), write.seen());
    values.add(new Hashes(row.shape()).of(row, column));
    tx.merging().times().add(applying.position(), write.file(), values);
  }

  private static boolean isReadable(RowImage row) {
    return !row.tombstone() && row.values().size() == row.shape().columns().size();
  }

  /** The position up to which the origin of a whole row had seen the writes of its key. */
  private long seen(RowImage row) {
    long shown = changes().shownOrOthers(row.keyHash());
    return row.over() && shown == changes().base() ? -1 : shown;
  }

  /**
   * The same for one column of a patch. A pending value hides writes whatever their positions are,
   * but not those that the origin had seen when it wrote the former value.
   */
  private long seen(RowImage patch, long former) {
    return patch.over() ? own(former, -1).map(Write::seen).orElse(-1L) : changes().shown(patch);
  }

  /** The insert that has made this very row, for each of its columns. */
  private Map<Integer, Write> ofInsert(RowImage row, Hashes hashes, long seen) {
    Map<Integer, Write> rivals = new HashMap<>();
    newest(hashes.ofRow(row, untimed(tx, row)), seen)
        .ifPresent(
            it ->
                IntStream.range(0, row.values().size()).forEach(column -> rivals.put(column, it)));
    return rivals;
  }

  private Map<Integer, Write> ofAllColumns(RowImage row, long seen) {
    Hashes hashes = new Hashes(row.shape());
    Map<Integer, Write> rivals = ofInsert(row, hashes, seen);
    IntStream.range(0, row.values().size())
        .forEach(
            column ->
                newest(hashes.of(row, column), seen)
                    .ifPresent(it -> rivals.merge(column, it, NEWER)));
    return rivals;
  }

  /** Whether another node has deleted the row after this update, which had not seen that. */
  boolean isDeletedAfter(RowImage update) {
    return newest(update.keyHash(), seen(update)).filter(it -> it.isAfter(update)).isPresent();
  }

  /**
   * Whether a new row of the change set is older than a write of another row that it had not seen.
   */
  boolean isOlder(RowImage inserted, RowImage other) {
    if (!isReadable(other)) {
      return false;
    }
    long seen = changes().shownOrOthers(other.keyHash());
    return own(
            new Hashes(inserted.shape()).ofRow(inserted, untimed(tx, inserted)),
            applying.position() - 1)
        .filter(
            own ->
                ofAllColumns(other, seen).values().stream()
                    .anyMatch(it -> it.millis() > own.millis()))
        .isPresent();
  }

  /** When the first update of another node after a position was captured. */
  OptionalLong firstCaptureAfter(long position) {
    return tx.merging().times().firstCapture(Math.max(start(), position + 1), changes().file());
  }

  /** Among the other files' writes of a value after a position. */
  private Optional<Write> newest(long value, long after) {
    return writes(value, after).filter(it -> it.file() != changes().file()).max(Write.BY_TIME);
  }

  private Optional<Write> own(long value, long after) {
    return writes(value, after).filter(it -> it.file() == changes().file()).findFirst();
  }

  private Stream<Write> writes(long value, long after) {
    return tx.merging().keeps(MergeRule.NEWEST_WRITE_WINS)
        ? tx
            .merging()
            .times()
            .find(value, Math.max(start(), after + 1), start(), applying.position())
            .stream()
        : Stream.empty();
  }
}
