package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.ValueBytes;
import dev.marmot.sqlite.file.ddl.ImageFit;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** A row of a table that replicates here. Confined to the applier thread. */
final class TableRow extends ReplicaRow {

  private final TableWriter table;
  private final @Nullable List<SqliteValue> values;
  private ImageFit fit = ImageFit.UNCHANGED;
  private boolean writtenAhead;

  /**
   * @param values of the key's columns; null when the image does not carry them all, so that this
   *     node's schema has no row for it
   */
  private TableRow(
      RowContext in,
      TableWriter table,
      RowKey key,
      @Nullable List<SqliteValue> values,
      RowImage image) {
    super(in, key, image);
    this.table = table;
    this.values = values;
  }

  /** The row of an image, by the table's present schema. */
  static TableRow of(RowContext in, TableWriter table, RowImage image) {
    Optional<List<SqliteValue>> values = table.key(image);
    RowKey key =
        values.isPresent() ? table.rowKey(values.get()) : RowWithoutTable.foreignKey(image);
    return new TableRow(in, table, key, values.orElse(null), image);
  }

  /** The same for an image that was written under another schema. */
  static TableRow of(RowContext in, TableWriter table, RowImage image, ImageFit fit) {
    TableRow row = of(in, table, image);
    row.fit = fit;
    return row;
  }

  @Override
  public OptionalLong pending() {
    if (isUnloggedDocument() || in.side().again().isPending(key())) {
      return OptionalLong.of(Long.MAX_VALUE); // the commit logs it
    }
    return logged();
  }

  /** The same without what this transaction has made pending. */
  OptionalLong logged() {
    if (in.side().pending().areNone()) {
      return OptionalLong.empty();
    }
    return open.get(
        "read the pending keys",
        () -> in.side().pending().newestSeq(table.schema().id(), key().canonical()));
  }

  private boolean isUnloggedDocument() {
    return table.documents().isPresent()
        && repairs().map(RowRepairs::logChangedDocument).orElse(false);
  }

  @Override
  public void settle() {
    open.run(
        "settle a key", () -> in.side().pending().settle(table.schema().id(), key().canonical()));
  }

  @Override
  public boolean hasUniqueIndexes() {
    return !table.schema().uniqueIndexes().isEmpty();
  }

  @Override
  public boolean isWrittenLast() {
    return table.isWrittenLast();
  }

  @Override
  public boolean isFollowedLocally() {
    return in.side().triggers().local().follow(table.schema().name());
  }

  @Override
  public void left(List<SqliteValue> newKey) {
    List<SqliteValue> key = values;
    if (key != null && isFollowedLocally()) {
      open.run(
          "note a changed key",
          () -> in.side().triggers().local().left(table.schema(), key, newKey));
    }
  }

  @Override
  public Optional<RowImage> stored() {
    StoredRow row = find();
    return row == null ? Optional.empty() : Optional.of(table.image(row, image()));
  }

  private @Nullable StoredRow find() {
    List<SqliteValue> wanted = values;
    if (wanted == null) {
      return null;
    }
    Optional<StoredRow> known = in.read().get(key());
    if (known == null) {
      known =
          open.get(
              "read table " + table.schema().name(), () -> Optional.ofNullable(table.find(wanted)));
      in.read().put(key(), known.orElse(null));
    }
    return known.orElse(null);
  }

  @Override
  public boolean findsValues() {
    if (ValueBytes.exist(image())) {
      return true;
    }
    var unused = find(); // reading a value keeps its bytes
    held()
        .ifPresent(
            rejected ->
                in.side()
                    .options()
                    .valueFiles()
                    .ifPresent(it -> it.addFrom(rejected.image(), image())));
    return ValueBytes.exist(image());
  }

  @Override
  public void vacate() {
    StoredRow row = find();
    if (row != null && in.vacated().hasRoom() && table.unique().change(image(), row)) {
      remove();
      in.vacated().add(key(), row);
    }
  }

  @Override
  public List<ReplicaRow> colliders() {
    if (!hasUniqueIndexes() || keepsItsPlace()) {
      return List.of();
    }
    Map<RowKey, ReplicaRow> found = new LinkedHashMap<>();
    open.judge(
        "read what collides in table " + table.schema().name(),
        () -> {
          for (StoredRow row : table.unique().colliders(image())) {
            RowKey other = table.rowKey(row.key());
            if (!other.equals(key())) {
              RowImage stored = table.image(row, table.keys().keyHash(other.canonical()));
              found.put(other, new TableRow(in, table, other, row.key(), stored));
            }
          }
        });
    return List.copyOf(found.values());
  }

  /** A row that is stored with the image's unique values leaves no room for another with them. */
  boolean keepsItsPlace() {
    Optional<StoredRow> known = in.read().get(key());
    return known != null
        && known.isPresent()
        && !image().tombstone()
        && !table.unique().change(image(), known.get());
  }

  TableWriter table() {
    return table;
  }

  /** Its image was written together with others. */
  void wasWritten() {
    in.read().forget(key());
    in.side().merging().wrote(image());
    writtenAhead = true;
  }

  @Override
  public WriteResult write() {
    if (writtenAhead) {
      writtenAhead = false;
      return WriteResult.Stored.STORED;
    }
    if (image().tombstone()) {
      delete();
      return WriteResult.Stored.STORED;
    }
    open.check("write a row");
    if (!findsValues() && in.side().sends()) { // a mirror fails instead, and is replaced
      return new WriteResult.Refused(
          "this node lacks a large value of the row; run `marmot verify --repair`");
    }
    keepFormer();
    StoredRow vacated = in.vacated().remove(key());
    StoredRow before = before(vacated);
    try { // no lambda for each row: Java's first compiler makes them slowly
      in.side().triggers().watch(table.schema());
      in.read().forget(key());
      WriteResult result = table.write(image(), vacated);
      if (result instanceof WriteResult.Stored) {
        in.side().merging().wrote(image());
        in.side().keys().written(table.schema().name());
      }
      tell(before, vacated != null);
      return result;
    } catch (SQLException e) {
      throw open.failed(
          SqliteReplicationException.cannot("write to table " + table.schema().name(), e));
    }
  }

  @Override
  public void delete() {
    StoredRow before = before(null);
    remove();
    StoredRow vacated = in.vacated().remove(key());
    tell(before == null ? vacated : before, vacated != null);
  }

  /** What stood under the key; it is only read if somebody watches. */
  private @Nullable StoredRow before(@Nullable StoredRow vacated) {
    return vacated != null || in.side().watcher() == null ? vacated : find();
  }

  /** The row is read again: a column that has another type by now changes what is written to it. */
  private void tell(@Nullable StoredRow before, boolean vacated) {
    RowWatcher watcher = in.side().watcher();
    List<SqliteValue> wanted = values;
    if (watcher != null && wanted != null) {
      open.run(
          "note a change for the feed",
          () -> watcher.changed(table.schema(), image(), before, table.find(wanted), vacated));
    }
  }

  private void remove() {
    keepFormer();
    open.judge(
        "delete from table " + table.schema().name(),
        () -> {
          in.side().triggers().watch(table.schema());
          in.read().forget(key());
          if (values != null) {
            table.delete(values);
            in.side().merging().wrote(image().keyOnly());
          }
        });
  }

  @Override
  public void backfill() {
    repairs().ifPresent(RowRepairs::backfill);
  }

  @Override
  public RowImage backfilled(RowImage version) {
    return repairs().flatMap(it -> it.backfilled(version)).orElse(version);
  }

  @Override
  public boolean isConvertedAhead() {
    return in.side().tracker().convertsAlone(table.schema());
  }

  @Override
  public void resend() {
    repairs().ifPresent(RowRepairs::resend);
  }

  @Override
  public Optional<ReplicaRow> overrideResend(long covered) {
    if (pending().isEmpty()) {
      return table.documents().isEmpty()
          ? Optional.empty()
          : repairs().flatMap(RowRepairs::overrideInherited);
    }
    return isUnloggedDocument() || in.side().again().isPending(key())
        ? Optional.empty()
        : repairs().flatMap(repairs -> repairs.overrideResend(fit, covered));
  }

  Optional<RowRepairs> repairs() {
    return Optional.ofNullable(values).map(key -> new RowRepairs(in, this, key));
  }

  @Override
  public void moveTo(RowImage there, long covered) {
    KeyKind kind = table.schema().keyKind();
    if (kind != KeyKind.ROWID && kind != KeyKind.ROWID_ALIAS) {
      return; // the table was made anew since
    }
    long from = image().rowid().orElseThrow();
    long to = there.rowid().orElseThrow();
    open.run(
        "give a row of table " + table.schema().name() + " another rowid",
        () -> {
          in.read().forget(key());
          in.read().forget(of(in, table, there).key());
          PendingReferences.renumber(in.side(), table, from, to, covered);
        });
  }

  @Override
  public boolean isNewAfter(long covered) {
    return pending().isPresent()
        && open.get(
            "read the change log",
            () ->
                in.side()
                    .contested(covered)
                    .isChosen(table.schema().name(), image().rowid().orElseThrow()));
  }

  @Override
  public void rekey(RowImage there) {
    open.run(
        "give a row of table " + table.schema().name() + " another key",
        () -> {
          in.read().forget(key());
          in.read().forget(of(in, table, there).key());
          PendingReferences.rekey(in.side(), table, image().key(), there.key());
        });
  }

  @Override
  public void send() {
    repairs().ifPresent(RowRepairs::send);
  }

  @Override
  public boolean awaitsParent() {
    return in.kept().hidden().any()
        && !image().tombstone()
        && open.get(
            "read the change log",
            () -> in.side().contested().anyIn(image(), table.references().in(image().shape())));
  }

  @Override
  public void hold(int origin, String reason) {
    keepFormer();
    super.hold(origin, reason);
    putBack();
  }

  @Override
  public void unhold() {
    if (in.side().formerRows() != null && held().isPresent()) {
      keepFormer();
    }
    super.unhold();
  }

  /** Keeps the former rows of neighbours, which one statement reads if no others lie between. */
  void keepFormerOf(List<TableRow> neighbours) throws SQLException {
    if (in.side().formerRows() == null) {
      return;
    }
    LongSummaryStatistics keys =
        neighbours.stream().mapToLong(it -> it.image().rowid().orElseThrow()).summaryStatistics();
    if (keys.getMax() - keys.getMin() == neighbours.size() - 1 && image().key().equals(values)) {
      neighbours.forEach(it -> in.read().put(it.key(), null));
      table.findRange(
          keys.getMin(), keys.getMax(), row -> in.read().put(table.rowKey(row.key()), row));
    }
    neighbours.forEach(TableRow::keepFormer);
  }

  /** Call before the ordered row changes, so that a mirror can keep it. */
  private void keepFormer() {
    FormerRowWatcher watcher = in.side().formerRows();
    if (watcher != null
        && values != null
        && (table.documents().isEmpty() || !in.side().merging().leftOut().isEmpty())) {
      Optional<Held> rejected = held();
      StoredRow row = rejected.isPresent() ? null : find();
      RowImage ordered =
          rejected.isPresent()
              ? rejected.get().image()
              : row == null
                  ? table.tombstone(values, image().keyHash())
                  : table.image(row, image().keyHash());
      try {
        watcher.replacing(ordered);
      } catch (SQLException e) {
        throw open.failed(SqliteReplicationException.cannot("keep a former row", e));
      }
    }
  }

  private void putBack() {
    in.read().forget(key());
    StoredRow room = in.vacated().remove(key());
    if (room != null) {

      open.run("put a row back", () -> table.putBack(room));
    }
  }
}
