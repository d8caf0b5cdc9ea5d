package dev.marmot.sqlite.capture.patch;

import static java.util.stream.Collectors.toCollection;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.ForeignKey;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The change log and the ordinary tables as one connection sees them under one schema. Confined to
 * the thread that has the connection, inside its transactions.
 */
public final class LogView {
  private final Connection connection;
  private final ChangeLog log;
  private final DatabaseSchema schema;
  private final Map<Long, TableSchema> byNumber = new HashMap<>();
  private final Map<String, Long> numbers = new HashMap<>();
  private final Map<Long, Long> byIdentity = new HashMap<>();
  private final Map<Long, TrackedTable> tracked = new HashMap<>();
  private @Nullable FileSchema recorded;

  private LogView(Connection connection, ChangeLog log, DatabaseSchema schema) {
    this.connection = connection;
    this.log = log;
    this.schema = schema;
    for (TableSchema table : schema.tables().values()) {
      byNumber.put(table.id(), table);
      numbers.put(table.name(), table.id());
      byIdentity.put(table.identity(), table.id());
    }
  }

  /** The view of a connection now; that is {@code last} unless the schema was read again. */
  @SuppressWarnings("ReferenceEquality") // each reading prepares the log anew
  public static LogView of(
      @Nullable LogView last, Connection connection, ChangeLog log, DatabaseSchema schema) {
    return last != null && last.log == log ? last : new LogView(connection, log, schema);
  }

  Connection connection() {
    return connection;
  }

  ChangeLog log() {
    return log;
  }

  DatabaseSchema schema() {
    return schema;
  }

  /** The number under which the log names a table; one that no table has if there is none. */
  long number(String table) {
    return numbers.getOrDefault(table, -1L);
  }

  /** The same for a table that may have been renamed or rebuilt since. */
  long number(TableSchema later) {
    return byIdentity.getOrDefault(later.identity(), -1L);
  }

  /**
   * @param shared the declarations that any connection has met
   */
  @Nullable TrackedTable table(long number, Map<TrackedTable.Signature, TrackedTable> shared)
      throws SQLException {
    TrackedTable table = tracked.get(number);
    TableSchema declared = table == null ? byNumber.get(number) : null;
    if (declared != null) {
      TrackedTable.Signature signature =
          new TrackedTable.Signature(declared, ColumnTies.text(connection, declared));
      table = shared.get(signature);
      if (table == null) {
        table = new TrackedTable(ColumnTies.read(connection, declared), schema.encoding());
        shared.put(signature, table);
      }
      MigratedTable identified = recorded().tables().get(declared.identity());
      if (identified != null
          && declared.columns().stream().allMatch(name -> identified.column(name).isPresent())) {
        table.identify(identified);
      }
      tracked.put(number, table);
    }
    return table;
  }

  /**
   * Accepts an image that was captured at this position, unless a renumbering may have changed its
   * key or a reference since.
   */
  Predicate<RowImage> keptKeysAfter(long position) throws SQLException {
    Set<String> renumbered = new HashSet<>();
    try (Query tables =
        new Query(connection, "SELECT DISTINCT tbl FROM main.__marmot_moved WHERE position>?1")) {
      tables.bind(1, position).forEach(row -> renumbered.add(row.text(0)));
    }
    if (renumbered.isEmpty()) {
      return row -> true;
    }
    Set<String> kept = numbers.keySet().stream().map(Sql::fold).collect(toCollection(HashSet::new));
    if (!kept.containsAll(renumbered)) {
      return row -> false; // a renamed table could be any of them
    }
    kept.removeAll(renumbered);
    List<ForeignKey> references = ForeignKey.all(connection);
    boolean more = true;
    while (more) {
      more = false;
      for (ForeignKey reference : references) {
        more |= !kept.contains(reference.parent()) && kept.remove(reference.child());
      }
    }
    return row -> kept.contains(Sql.fold(row.table()));
  }

  private FileSchema recorded() throws SQLException {
    if (recorded == null) {
      recorded =
          OwnTable.SCHEMA.exists(connection)
              ? SchemaMemory.load(connection).map(KnownFile::schema).orElse(FileSchema.EMPTY)
              : FileSchema.EMPTY;
    }
    return recorded;
  }
}
