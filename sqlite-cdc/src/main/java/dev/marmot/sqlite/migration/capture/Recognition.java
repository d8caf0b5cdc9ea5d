package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.MissingObjects;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.triggers.TriggerMarker;
import dev.marmot.sqlite.migration.capture.Layout.Table;
import dev.marmot.sqlite.migration.capture.Recognised.Rows;
import dev.marmot.sqlite.migration.capture.UnloggedChanges.FormerTable;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.UniqueIndex;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tells which tables and columns of a changed file are those that were known, and notes the keys of
 * all rows that changed without being logged. Takes as long as reading the changed tables twice,
 * and no lock. Confined to one thread, for one use.
 */
final class Recognition implements AutoCloseable {
  private final KnownFile known;
  private final Optional<Connection> then;
  private final Connection now;
  private final StoreOptions options;
  private final Optional<Layout> former;
  private final Layout present;
  private final StoredValues stored;
  private final DifferingKeys differing;
  private final Set<String> recreated;
  private final long formerSeq;
  private final LateRows late;
  private final List<Recognised.Table> tables = new ArrayList<>();

  /**
   * Reads what the file declares.
   *
   * @param then sees the file as it was known, if anybody does
   * @param now in a read transaction; all tables have their hooks
   * @param differing takes the keys
   */
  Recognition(
      KnownFile known,
      Optional<Connection> then,
      Connection now,
      StoreOptions options,
      DifferingKeys differing)
      throws SQLException {
    this.known = known;
    this.then = then;
    this.now = now;
    this.options = options;
    this.differing = differing;
    this.present = Layout.read(now, options.excluded());
    this.former =
        then.isEmpty()
            ? Optional.empty()
            : Optional.of(Layout.read(then.get(), options.excluded()));
    this.stored = new StoredValues(now);
    this.recreated =
        options.keeps(SchemaRule.RECREATED_TRIGGERS_ARE_NOTICED)
            ? TriggerMarker.recreated(now)
            : Set.of();
    this.formerSeq =
        then.isPresent() ? ChangeLog.newest(then.get()) : Bookkeeping.load(now).newestOwnSeq();
    this.late = LateRows.read(then, known.schema(), present, options);
  }

  /** The files of a new cluster are equal, and so is what each node makes of its schema. */
  static KnownFile first(Connection file, StoreOptions options) throws SQLException {
    KnownFile nothing =
        new KnownFile(new Header(0, 0, 0), FileSchema.EMPTY, FileSchema.EMPTY, Map.of(), List.of());
    try (DifferingKeys none = new DifferingKeys(file);
        Recognition all = new Recognition(nothing, Optional.empty(), file, options, none)) {
      Recognised found = all.run();
      return found.known(found.schema(), found.schema(), List.of());
    }
  }

  /** Takes the schema that a file has for its first one. */
  static KnownFile saveFirst(Connection connection, StoreOptions options) throws SQLException {
    return Waiting.immediately(
        connection,
        "read the schema for the first time",
        () -> {
          KnownFile found = first(connection, options);
          SchemaMemory.save(connection, found);
          return found;
        });
  }

  Recognised run() throws SQLException {
    return run(new MirrorTables(null, now, known));
  }

  /**
   * @param mirror has the former rows where no read snapshot does
   */
  Recognised run(MirrorTables mirror) throws SQLException {
    FileSchema schema = known.schema();
    Map<String, MigratedTable> counterparts = Counterparts.of(schema, known.numbers(), present);
    Map<Long, MigratedTable> identified = new LinkedHashMap<>();
    Map<Long, Long> ids = new HashMap<>();
    for (Map.Entry<String, Table> entry : present.tables().entrySet()) {
      Optional<ColumnMatch> match = match(counterparts.get(entry.getKey()), entry.getValue());
      MigratedTable table =
          match.isPresent() ? stays(match.get(), mirror) : create(entry.getValue());
      identified.put(table.id(), table);
      ids.put(entry.getValue().named().id(), table.id());
    }
    List<SchemaObject> objects = new ArrayList<>();
    for (MigratedTable table : schema.tables().values()) {
      // It is still there: others must not drop it.
      if (present.refused().contains(Sql.fold(table.name()))) {
        if (identified.putIfAbsent(table.id(), table) == null) {
          objects.addAll(MissingObjects.ofRefused(now, schema, table));
        }
      }
    }
    objects.addAll(MissingObjects.staying(now, schema, identified));
    for (SchemaObject object : present.named().objects()) {
      long table = ids.getOrDefault(object.table(), 0L);
      objects.add(new SchemaObject(object.kind(), object.name(), table, object.sql()));
    }
    FileSchema after =
        new FileSchema(
            identified,
            objects,
            present.named().userVersion(),
            present.named().applicationId(),
            schema.usedIds(),
            schema.changes(),
            schema.version());
    return new Recognised(
        present.header(), after, tables, ChangeLog.newest(now), formerSeq, then.isPresent(), late);
  }

  private Optional<ColumnMatch> match(@Nullable MigratedTable was, Table is) {
    return was == null ? Optional.empty() : ColumnMatch.of(was, before(was), is);
  }

  /** The table as it was; not if its text was edited before without a new schema version. */
  private Optional<Table> before(MigratedTable table) {
    return former.flatMap(
        layout ->
            layout.tables().values().stream()
                .filter(t -> t.schema().id() == known.numbers().getOrDefault(table.id(), 0L))
                .filter(t -> t.named().sql().equals(table.sql()))
                .findFirst());
  }

  private MigratedTable create(Table table) {
    FileSchema schema = known.schema();
    long id = schema.newTableId(table.named().name());
    tables.add(new Recognised.Table(id, table.schema(), 0, Rows.NEW));
    return table.identified(
        id,
        table.named().columns().stream()
            .map(c -> new MigratedColumn(schema.newColumnId(id, c.name()), c.name(), c.fill()))
            .toList());
  }

  private MigratedTable stays(ColumnMatch match, MirrorTables mirror) throws SQLException {
    TableSchema is = match.after().schema();
    long number = known.numbers().getOrDefault(match.known().id(), 0L);
    long statements = present.header().cookie() - known.header().cookie();
    boolean oneStatement = statements == 0 || statements == 1;
    Optional<FormerTable> was =
        then.flatMap(file -> before(match.known()).map(table -> new FormerTable(file, table)));
    UnloggedChanges unlogged =
        new UnloggedChanges(match, now, new LoggedKeys(is, formerSeq), was, oneStatement);
    boolean sameTriggers =
        number == is.id() && (oneStatement || !recreated.contains(Sql.fold(is.name())));
    Optional<ColumnMatch> proven = sameTriggers ? unlogged.provenColumns() : Optional.empty();
    SameTable same = new SameTable(proven.orElse(match), known.schema(), now);
    boolean logged =
        (proven.isPresent() && unlogged.noRowVanished(hasNewUniqueIndex(match)))
            || (number == is.id() && !options.keeps(SchemaRule.ALTERED_TABLES_ARE_COMPARED));
    if (!logged && was.isPresent()) {
      return compare(
          same,
          proven.orElse(match),
          new EarlierTable.InSnapshot(
              was.get().connection(), was.get().table().schema(), options.largeValues()),
          number);
    }
    try {
      Optional<EarlierTable> mirrored = logged ? Optional.empty() : mirror.open(match.known());
      if (mirrored.isPresent()) {
        return compare(same, proven.orElse(match), mirrored.get(), number);
      }
    } catch (SQLException e) {
      mirror.failed(e);
      throw e;
    }
    MigratedTable table = same.identify(Optional.empty());
    boolean likelySame =
        proven.isPresent()
            || (number == is.id() && table.sql().equals(match.known().sql()) && isLarge(is));
    tables.add(
        new Recognised.Table(
            table.id(),
            is,
            number,
            logged ? Rows.LOGGED : likelySame ? Rows.UNPROVEN : Rows.UNCERTAIN));
    return table;
  }

  private boolean hasNewUniqueIndex(ColumnMatch match) {
    return match.after().schema().uniqueIndexes().stream()
        .filter(index -> !index.isConstraint())
        .map(UniqueIndex::name)
        .anyMatch(
            name -> known.schema().objects().stream().noneMatch(old -> old.is(Kind.INDEX, name)));
  }

  private boolean isLarge(TableSchema table) throws SQLException {
    return RowCounts.exceeds(now, table.name(), options);
  }

  /** Notes every row that differs from what the other nodes make of the former one. */
  private MigratedTable compare(SameTable same, ColumnMatch match, EarlierTable was, long number)
      throws SQLException {
    TableSchema is = match.after().schema();
    try (TableComparison rows = new TableComparison(was, now, is)) {
      MigratedTable table = same.identify(Optional.of(rows));
      RowMapping mapping = new RowMapping(was.shape(), match.known(), match.after(), table, stored);
      rows.differences(
          mapping,
          is.keyKind() == TableSchema.KeyKind.DECLARED
              && Bookkeeping.load(now).writers().hasOneWriter(),
          number == is.id()
              ? differing.of(is)
              : late.filter(table.id(), rows, differing.ofRebuilt(is)));
      tables.add(new Recognised.Table(table.id(), is, number, Rows.COMPARED));
      return table;
    }
  }

  @Override
  public void close() throws SQLException {
    stored.close();
  }
}
