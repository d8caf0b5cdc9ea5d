package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.capture.patch.TableRules;
import dev.marmot.sqlite.file.bookkeeping.LaterWrites;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.document.DocumentHashes;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.file.table.ShapeMapping;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import dev.marmot.sqlite.schema.TableSchema.UserTrigger;
import dev.marmot.sqlite.schema.TableSchema.UserTrigger.Event;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes rows of one table, each by its key. Confined to the applier thread.
 *
 * <p>Two rows of one change set may swap a unique value, and no order of single updates can do
 * that. So all rows that change a unique value are deleted first. They are then inserted again,
 * those with a remembered rowid first, since a new row could take it.
 */
public final class TableWriter implements AutoCloseable {
  /**
   * Triggers for exactly these see no update, so rows are replaced
   * (docs/internals/sqlite.md#search-indexes).
   */
  private static final Set<Event> REPLACEMENT = Set.of(Event.INSERT, Event.DELETE);

  private final Connection connection;
  private final TableSchema schema;
  private final TableShape shape;
  private final CanonicalKey keys;
  private final RowReader reader;
  private final LargeValues large;
  private final PerShape<ShapeMapping> mappings;
  private final PerShape<Upsert> upserts = new PerShape<>(Upsert::new);
  private final UniqueColumns unique;
  private final ReferenceColumns references;
  private final CastQuery delete;
  private final CastQuery insertWithRowid;
  private final CastQuery move;
  private final Optional<Rowids> rowids;
  private final boolean replaces;

  /**
   * Whether a row gets another key by DELETE and INSERT: a trigger for updates may name other
   * columns only.
   */
  private final boolean reindexes;

  private final boolean writtenLast;
  private final int together;
  private final TriggerSuspension triggers;
  private final Optional<DocumentHashes> documents;
  private final String encoding;
  private @Nullable TableRules rules;
  private Supplier<Optional<LaterWrites>> later = Optional::empty;

  /**
   * @param triggers those of the application
   */
  public TableWriter(
      Connection connection,
      TableSchema schema,
      String encoding,
      LargeValues large,
      TriggerSuspension triggers)
      throws SQLException {
    this.connection = connection;
    this.schema = schema;
    this.encoding = encoding;
    this.shape = schema.shape();
    this.keys = new CanonicalKey(schema, encoding);
    this.reader = new RowReader(connection, schema, large);
    this.large = large;
    this.mappings = new PerShape<>(image -> ShapeMapping.of(image, schema.shape()));
    this.unique = new UniqueColumns(connection, schema, reader, mappings);
    this.references = new ReferenceColumns(connection, schema);
    this.delete = new CastQuery(connection, p -> RowSql.delete(schema, p));
    this.insertWithRowid = new CastQuery(connection, p -> RowSql.insertWithRowid(schema, p));
    this.move = new CastQuery(connection, p -> RowSql.move(schema, p));
    this.rowids =
        schema.keyKind() == KeyKind.DECLARED
            ? Optional.of(new Rowids(connection, schema))
            : Optional.empty();
    this.replaces = indexEvents(schema).equals(REPLACEMENT);
    this.reindexes = indexEvents(schema).containsAll(REPLACEMENT);
    this.writtenLast = schema.readsOthers();
    this.triggers = triggers;
    this.documents = DocumentHashes.of(connection, schema);
    this.together =
        schema.userTriggers().isEmpty() && documents.isEmpty() && !hasIndexes(connection, schema)
            ? NeighbourRows.together(1 + schema.columns().size())
            : 1;
  }

  private static boolean hasIndexes(Connection connection, TableSchema table) throws SQLException {
    try (Query any =
        new Query(
            connection, "SELECT 1 FROM pragma_index_list(?1,'main') WHERE name NOT GLOB ?2")) {
      return any.bind(1, table.name()).bind(2, Sql.OWN_PREFIX + "*").number(0) == 1;
    }
  }

  /** What fires the triggers that keep a search index. */
  private static Set<Event> indexEvents(TableSchema table) {
    return table.userTriggers().stream()
        .filter(UserTrigger::runsOnReplicas)
        .map(UserTrigger::event)
        .collect(Collectors.toSet());
  }

  /** Sets who is told of each row that is written, while there is one. */
  TableWriter telling(Supplier<Optional<LaterWrites>> watcher) {
    later = watcher;
    return this;
  }

  private void written(List<SqliteValue> key) throws SQLException {
    Optional<LaterWrites> watcher = later.get();
    if (watcher.isPresent()) {
      watcher.get().applied(schema, encoding, key, find(key));
    }
  }

  public TableSchema schema() {
    return schema;
  }

  /** Whether rows cannot be updated one by one: others may hold the values that they get. */
  public boolean replacesRows() {
    return replaces || documents.isPresent() || !schema.uniqueIndexes().isEmpty();
  }

  /** Whether triggers that run here read other tables, which are to be written first. */
  boolean isWrittenLast() {
    return writtenLast;
  }

  public LargeValues largeValues() {
    return large;
  }

  public CanonicalKey keys() {
    return keys;
  }

  /** Present for a full-text or R-Tree table. */
  public Optional<DocumentHashes> documents() {
    return documents;
  }

  public UniqueColumns unique() {
    return unique;
  }

  /** Only for an ordinary table. */
  TableRules rules() throws SQLException {
    if (rules == null) {
      rules = new TableRules(connection, schema, encoding);
    }
    return rules;
  }

  ReferenceColumns references() {
    return references;
  }

  /** The key of the image in the columns of this table; absent when it does not carry them. */
  Optional<List<SqliteValue>> key(RowImage image) {
    return mappings.of(image.shape()).key(image);
  }

  public RowKey rowKey(List<SqliteValue> key) {
    return new RowKey(schema.name(), keys.encode(key));
  }

  public @Nullable StoredRow find(List<SqliteValue> key) throws SQLException {
    return reader.find(key);
  }

  /** Only where the rowid is the key. */
  void findRange(long first, long last, Consumer<StoredRow> visitor) throws SQLException {
    reader.findRange(
        first,
        last,
        (rowid, row, bytes) -> {
          visitor.accept(row);
          return true;
        });
  }

  /** The stored row as an image of this table. */
  public RowImage image(StoredRow row, long keyHash) {
    return row.image(shape, keyHash);
  }

  /** The same beside an image: where both have one shape, they share it and compare quickly. */
  RowImage image(StoredRow row, RowImage beside) {
    boolean same = mappings.of(beside.shape()).identical();
    return row.image(same ? beside.shape() : shape, beside.keyHash());
  }

  RowImage tombstone(List<SqliteValue> key, long keyHash) {
    return new RowImage(shape, key, List.of(), true, false, keyHash);
  }

  public void delete(List<SqliteValue> key) throws SQLException {
    var unused = update(delete, key);
    written(key);
  }

  /** Gives a row another key, under which nothing is stored. */
  public void move(List<SqliteValue> from, List<SqliteValue> to) throws SQLException {
    StoredRow row = reindexes ? find(from) : null;
    if (row != null) {
      delete(from);
      var unused = update(insertWithRowid, full(to, row.values(), row.rowid()));
    } else {
      var unused = update(move, Stream.concat(from.stream(), to.stream()).toList());
    }
    written(from);
    written(to);
    triggers.local().left(schema, from, to);
    triggers.local().applyMoves();
  }

  /**
   * Has a row hold other keys of other rows.
   *
   * @param held in the order of {@link #references}
   */
  void refer(List<SqliteValue> key, List<SqliteValue> held) throws SQLException {
    StoredRow row = reindexes ? find(key) : null;
    if (row != null) {
      delete(key);
      List<SqliteValue> values = new ArrayList<>(row.values());
      for (int i = 0; i < held.size(); i++) {
        values.set(schema.columns().indexOf(references.names().get(i)), held.get(i));
      }
      var unused = update(insertWithRowid, full(key, values, row.rowid()));
    } else {
      var unused = triggers.write(schema, () -> references.write(key, held).update());
    }
    written(key);
  }

  private int update(CastQuery query, List<SqliteValue> values) throws SQLException {
    int changed =
        schema.userTriggers().isEmpty()
            ? query.bind(values).updateOnce()
            : triggers.write(schema, () -> query.bind(values).updateOnce());
    if (documents.isPresent() && values.get(0) instanceof SqliteValue.Int rowid) {
      documents.get().note(rowid.value(), false);
    }
    return changed;
  }

  /**
   * Stores the image.
   *
   * @param vacated the row that stood under the key until this change set made room
   */
  public WriteResult write(RowImage image, @Nullable StoredRow vacated) throws SQLException {
    ShapeMapping mapping = mappings.of(image.shape());
    if (mapping.problem().isPresent()) {
      return new WriteResult.Refused(mapping.problem().get());
    }
    if (image.key().contains(SqliteValue.Null.NULL)) {
      return new WriteResult.Refused("a key with a NULL identifies no row");
    }
    StoredRow before = vacated;
    if (before == null && replaces) {
      List<SqliteValue> key = mapping.key(image).orElseThrow();
      before = find(key);
      if (before != null) {
        delete(key);
      }
    }
    Optional<String> refusal =
        before == null ? upsert(image) : tryInsert(completed(image, mapping, before));
    if (refusal.isEmpty()) {
      if (image.originRowid() != RowImage.ANY_ROWID && rowids.isPresent()) {
        place(mapping.key(image).orElseThrow(), image.originRowid());
      }
      written(mapping.key(image).orElseThrow());
      return WriteResult.Stored.STORED;
    }
    if (before != null) {
      putBack(before);
    }
    return new WriteResult.Refused(refusal.get());
  }

  /** A row that is in the way has another rowid at the origin, and its image is still to come. */
  private void place(List<SqliteValue> key, long wanted) throws SQLException {
    Rowids all = rowids.orElseThrow();
    long present = all.of(key);
    if (present != wanted) {
      Optional<List<SqliteValue>> other = all.keyAt(wanted);
      if (other.isPresent()) {
        relocate(other.get(), wanted, all.free());
      }
      relocate(key, present, wanted);
    }
  }

  private void relocate(List<SqliteValue> key, long from, long to) throws SQLException {
    StoredRow row = reindexes ? find(key) : null;
    if (row != null) {
      delete(key);
      var unused = update(insertWithRowid, full(row.key(), row.values(), to));
    } else {
      var unused =
          update(
              rowids.orElseThrow().change(),
              List.of(new SqliteValue.Int(from), new SqliteValue.Int(to)));
    }
  }

  /** How many {@link NeighbourRows} one statement takes. */
  int together() {
    return together;
  }

  /** Stores that many images; false when it has stored none, and each is to be tried alone. */
  boolean writeAll(List<RowImage> images) throws SQLException {
    TableShape first = images.get(0).shape();
    if (mappings.of(first).problem().isPresent()) {
      return false;
    }
    Upsert upsert = upserts.of(first);
    List<SqliteValue> values = new ArrayList<>(images.size() * (1 + schema.columns().size()));
    for (RowImage image : images) {
      if (!Objects.equals(image.shape(), first)) { // quicker where it is the same object
        return false;
      }
      values.addAll(upsert.given(image));
    }
    if (tried(upsert.several, values, together).isPresent()) {
      return false;
    }
    for (RowImage image : images) {
      written(upsert.mapping.key(image).orElseThrow());
    }
    return true;
  }

  /** A row that made room stays what it was. Where something else stands now, it cannot. */
  void putBack(StoredRow row) throws SQLException {
    var unused = tryInsert(full(row.key(), row.values(), row.rowid()));
    written(row.key());
  }

  /** Why the row cannot be stored; empty when it is. */
  private Optional<String> upsert(RowImage image) throws SQLException {
    Upsert upsert = upserts.of(image.shape());
    return tried(upsert.query, upsert.given(image), 1);
  }

  private Optional<String> tryInsert(List<SqliteValue> row) throws SQLException {
    return tried(insertWithRowid, row, 1);
  }

  private Optional<String> tried(CastQuery query, List<SqliteValue> values, int rows)
      throws SQLException {
    try {
      int changed = update(query, values);
      return changed == rows
          ? Optional.empty()
          : Optional.of("the write changed " + changed + " rows instead of " + rows);
    } catch (SQLException e) {
      if (SqliteError.refusesRow(e)) {
        return Optional.of(SqliteError.reason(e));
      }
      throw e;
    }
  }

  /** The image under the rowid of the row that was removed; what it lacks stays as it was. */
  private List<SqliteValue> completed(RowImage image, ShapeMapping mapping, StoredRow before)
      throws SQLException {
    List<SqliteValue> values = new ArrayList<>();
    for (int i = 0; i < schema.columns().size(); i++) {
      SqliteValue value = mapping.column(image, i);
      values.add(value == null ? before.values().get(i) : value);
    }
    return full(mapping.key(image).orElseThrow(), values, before.rowid());
  }

  /** A new row may have taken the rowid meanwhile; then SQLite chooses another. */
  private List<SqliteValue> full(List<SqliteValue> key, List<SqliteValue> values, long rowid)
      throws SQLException {
    List<SqliteValue> row = new ArrayList<>(key);
    row.addAll(values);
    if (rowids.isPresent()) {
      row.add(
          rowids.get().keyAt(rowid).isPresent()
              ? SqliteValue.Null.NULL
              : new SqliteValue.Int(rowid));
    }
    return row;
  }

  @Override
  public void close() throws SQLException {
    reader.close();
    delete.close();
    insertWithRowid.close();
    move.close();
    references.close();
    unique.close();
    if (rowids.isPresent()) {
      rowids.get().close();
    }
    if (rules != null) {
      rules.close();
    }
    if (documents.isPresent()) {
      documents.get().close();
    }
    for (Upsert upsert : upserts.all()) {
      upsert.query.close();
      upsert.several.close();
    }
  }

  /** How images of one shape are written over what stands under their keys. */
  private final class Upsert {
    private final ShapeMapping mapping;
    private final int[] columns;
    private final CastQuery query;
    private final CastQuery several;

    private Upsert(TableShape imageShape) {
      mapping = mappings.of(imageShape);
      columns = IntStream.range(0, schema.columns().size()).filter(mapping::gives).toArray();
      List<String> names = new ArrayList<>(RowReader.keyNames(schema));
      for (int column : columns) {
        names.add(schema.columns().get(column));
      }
      query = new CastQuery(connection, p -> RowSql.upsert(schema, names, 1, p));
      several = new CastQuery(connection, p -> RowSql.upsert(schema, names, together, p));
    }

    private List<SqliteValue> given(RowImage image) {
      List<SqliteValue> values = new ArrayList<>(columns.length + image.key().size());
      values.addAll(mapping.key(image).orElseThrow());
      for (int column : columns) {
        SqliteValue value = mapping.column(image, column);
        values.add(value == null ? SqliteValue.Null.NULL : value);
      }
      return values;
    }
  }
}
