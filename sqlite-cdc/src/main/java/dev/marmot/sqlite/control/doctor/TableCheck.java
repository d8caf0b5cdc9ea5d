package dev.marmot.sqlite.control.doctor;

import dev.marmot.sqlite.control.doctor.Report.Topic;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.DeclaredColumns;
import dev.marmot.sqlite.schema.ForeignKey;
import dev.marmot.sqlite.schema.KeyArithmetic;
import dev.marmot.sqlite.schema.KeyChecks;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyColumn;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import dev.marmot.sqlite.schema.TableSchema.UserTrigger;
import dev.marmot.sqlite.schema.VersionDependence;
import dev.marmot.sqlite.schema.VersionPolicy;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Looks at the tables one by one. Confined to one thread. */
final class TableCheck {

  private static final String KEYS = "; see docs/concepts/keys.md";

  private final Connection connection;
  private final DatabaseSchema schema;
  private final Findings findings;
  private final Map<String, String> consecutive;

  TableCheck(Connection connection, DatabaseSchema schema, Findings findings) {
    this.connection = connection;
    this.schema = schema;
    this.findings = findings;
    this.consecutive = KeyArithmetic.triggers(schema.tables());
  }

  void run() throws SQLException {
    schema.unsupported().forEach(table -> findings.refusal(table.table(), table.reason()));
    boolean refusesVersions = VersionPolicy.refusesByDefault(connection);
    for (String table : new TreeSet<>(schema.documents().keySet())) {
      findings.warning(
          Topic.DOCUMENTS,
          "table " + table,
          "its rows replicate by rowid: where nodes insert the same rowid at the same time, one of the two rows goes to the conflict log",
          "write it on one node, or give each row the key of an AUTOINCREMENT table as its rowid");
    }
    CounterCheck counters = CounterCheck.of(connection, findings);
    DuplicateCheck duplicates =
        new DuplicateCheck(counters.policy(), schema, ForeignKey.all(connection), findings);
    Set<String> bounded = KeyChecks.bounded(connection, schema.tables());
    for (TableSchema table :
        schema.tables().values().stream()
            .sorted(Comparator.comparing(TableSchema::name))
            .toList()) {
      key(table, bounded);
      DeclaredColumns declared = DeclaredColumns.read(connection, table.name());
      unique(table, declared);
      duplicates.run(table);
      versions(table, refusesVersions);
      triggers(table, counters);
      counters.names(table);
      counters.amounts(table);
      counters.cache(table);
    }
    if (schema.tables().values().stream()
        .anyMatch(
            table -> !table.uniqueIndexes().isEmpty() || table.keyKind() == KeyKind.DECLARED)) {
      findings.note(
          "application",
          "two sequences fail until Marmot has replaced its triggers: a write to a table that was renamed with legacy_alter_table=ON, and dropping a just renamed column of a unique index",
          "commit the rename, run `marmot position` or pause for two seconds, and then continue");
    }
  }

  private void versions(TableSchema table, boolean refused) throws SQLException {
    List<VersionDependence.Dependent> certain =
        VersionDependence.declared(connection, table.name());
    if (refused && !certain.isEmpty()) {
      findings.refusal(table.name(), certain.get(0).refusal());
      return;
    }
    for (VersionDependence.Dependent found : VersionDependence.withRows(connection, table.name())) {
      findings.warning(
          Topic.VERSION,
          "table " + table.name(),
          ("its %s can differ between SQLite versions: it %s, so the application can get other values"
                  + " or \"database disk image is malformed\" for replicated rows")
              .formatted(found.object(), found.cause()),
          "use SQLite %s in the application, as Marmot does, or store the value in an ordinary column"
              .formatted(DatabaseFile.text(connection, "SELECT sqlite_version()")));
    }
  }

  private void key(TableSchema table, Set<String> bounded) throws SQLException {
    String subject = "table " + table.name();
    if (table.keyKind() == KeyKind.ROWID) {
      findings.note(
          subject,
          "it declares no primary key: rows that nodes insert at the same time all stay, and some"
              + " of them get another rowid. Against VACUUM, which would renumber the rows, Marmot"
              + " adds an empty index, which `sqlite-utils transform` asks you to drop first, and"
              + " with which SQLite opens no blob of the table for writing",
          "do not store its rowids, or declare a key; see docs/concepts/keys.md");
    } else if (consecutive.containsKey(table.name())) {
      findings.warning(
          Topic.NUMBERED,
          subject,
          "trigger %s computes with its keys, so they stay consecutive: rows that nodes insert at the same time get the same key, and one goes to the conflict log"
              .formatted(consecutive.get(table.name())),
          "insert on one node only, or let the trigger count rows with ORDER BY and LIMIT" + KEYS);
    } else if (bounded.contains(table.name())) {
      findings.note(
          subject,
          "a CHECK bounds its key, so it has no key blocks: rows that nodes insert at the same time get the same key, and one goes to the conflict log",
          "unless it has a single row, insert on one node only" + KEYS);
    } else if (table.keyKind() == KeyKind.ROWID_ALIAS && countsUp(table)) {
      countedKey(subject);
    } else if (isReferenced(table)) {
      findings.warning(
          Topic.CHOSEN_KEY,
          subject,
          "the application chooses its keys, and other rows reference them: where two nodes insert different rows under one key, the later one goes to the conflict log with its children",
          "use keys that are unique across nodes, such as UUIDs, or insert on one node only"
              + KEYS);
    } else {
      findings.note(
          subject,
          "the application chooses its keys: of two rows that nodes insert under one key, the earlier one stays",
          "use keys that are unique across nodes, such as UUIDs" + KEYS);
    }
    if (table.keyKind() == KeyKind.DECLARED) {
      nullKeys(table, subject);
    }
  }

  private boolean isReferenced(TableSchema table) throws SQLException {
    return ForeignKey.all(connection).stream()
        .anyMatch(it -> it.parent().equals(Sql.fold(table.name())));
  }

  private void countedKey(String subject) {
    findings.note(
        subject,
        "with several writers its keys come from separate blocks on each node: they have gaps, are not in the order of commits, and do not start at 1 again when the table is emptied. Rows can be renumbered if one statement inserts more than 1,000 (4 from the key 1,000,000,000 on), or after a rebuild or a rename that Marmot has not seen yet",
        "read keys with RETURNING, sort by a timestamp and migrate while Marmot runs; with 64-bit keys, set --key-reserve 1000"
            + KEYS);
  }

  /**
   * A key that refers to another row is copied from it, and after the largest one keys are random.
   */
  private boolean countsUp(TableSchema table) throws SQLException {
    String key = table.key().get(0).name();
    String last =
        "SELECT 1 FROM main.%s WHERE %s=%d"
            .formatted(Sql.quote(table.name()), Sql.quote(key), Long.MAX_VALUE);
    return ForeignKey.of(connection, table.name()).stream()
            .noneMatch(it -> it.from().contains(Sql.fold(key)))
        && Statements.number(connection, last) == 0;
  }

  private void unique(TableSchema table, DeclaredColumns declared) {
    List<String> numbered = NumberedRows.columns(table, declared);
    if (!numbered.isEmpty()) {
      findings.warning(
          Topic.NUMBERED,
          "table " + table.name(),
          "its unique column "
              + String.join(", ", numbered)
              + " looks like a number that the application counts up: nodes that insert at the"
              + " same time take the same number, and one of the two rows goes to the conflict log",
          "insert into this table on one node only");
    }
    if (!table.uniqueIndexes().isEmpty()) {
      findings.note(
          Topic.UNIQUE,
          "table " + table.name(),
          "where two nodes give its UNIQUE columns the same values at the same time,"
              + " only one write stays, and the other goes to the conflict log",
          "check marmot conflicts");
    }
  }

  private void nullKeys(TableSchema table, String subject) throws SQLException {
    String anyNull =
        table.key().stream()
            .map(KeyColumn::name)
            .map(name -> Sql.quote(name) + " IS NULL")
            .collect(Collectors.joining(" OR "));
    String sql = "SELECT count(*) FROM main." + Sql.quote(table.name()) + " WHERE " + anyNull;
    try (PreparedStatement query = connection.prepareStatement(sql);
        ResultSet rows = query.executeQuery()) {
      if (rows.next() && rows.getLong(1) > 0) {
        findings.warning(
            subject,
            rows.getLong(1) + " rows have NULL in the primary key and do not replicate",
            "give them a key, and declare its columns NOT NULL");
      }
    }
  }

  private void triggers(TableSchema table, CounterCheck counters) {
    for (UserTrigger trigger : table.userTriggers()) {
      findings.note(
          "table " + table.name(),
          trigger.runsOnReplicas()
              ? "its trigger " + trigger.name() + " keeps a search index and runs on every node"
              : "its trigger "
                  + trigger.name()
                  + " runs where the application writes; its effects replicate as rows",
          "");
      counters.trigger(table, trigger);
      trigger
          .cautions()
          .forEach(
              caution ->
                  findings.warning(
                      "table " + table.name(),
                      "its trigger " + trigger.name() + " " + caution,
                      ""));
    }
  }
}
