package dev.marmot.sqlite.control.doctor;

import dev.marmot.sqlite.control.doctor.Report.Topic;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.LockTables;
import dev.marmot.sqlite.schema.OtherReplicators;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Recognises other tools by their tables, and says what each needs beside Marmot. Stateless. */
final class ToolCheck {
  private static final Set<String> POCKETBASE = Set.of("_collections", "_params", "_superusers");
  private static final List<Inspector> INSPECTORS =
      List.of(
          new Inspector(
              "Alembic",
              Set.of("alembic_version"),
              "autogenerate proposes to drop Marmot's tables",
              "in env.py, pass context.configure() include_name=lambda name, *_:"
                  + " not (name or \"\").startswith(\"__marmot_\")"),
          new Inspector(
              "drizzle-kit",
              Set.of("__drizzle_migrations"),
              "push proposes to drop Marmot's tables",
              "in drizzle.config.ts, set tablesFilter: [\"!__marmot_*\"]"),
          new Inspector(
              "PocketBase",
              POCKETBASE,
              "it caches its collections and settings, so other nodes keep old rules and accept revoked tokens",
              "install the middleware of docs/guides/pocketbase.md on every server"),
          new Inspector(
              "Rails",
              Set.of("ar_internal_metadata"),
              "it dumps Marmot's tables into schema.rb",
              "in an initializer, add ActiveRecord::SchemaDumper.ignore_tables << /\\A__marmot_/"),
          new Inspector(
              "Doctrine",
              Set.of("doctrine_migration_versions"),
              "migrations:diff proposes to drop Marmot's tables",
              "in doctrine.yaml, set schema_filter: '~^(?!__marmot_)~' under dbal"),
          new Inspector(
              "Atlas",
              Set.of("atlas_schema_revisions"),
              "schema apply proposes to drop Marmot's tables",
              "pass it --exclude '__marmot_*'"),
          new Inspector(
              "Prisma",
              Set.of("_prisma_migrations"),
              "migrate dev and db push take Marmot's tables for schema drift",
              "run only prisma migrate deploy on a replicated file"),
          new Inspector(
              "Headscale",
              Set.of("pre_auth_keys", "api_keys", "nodes"),
              "its schema check at startup rejects Marmot's tables",
              "it has no filter, so do not replicate this file"));

  private static final int JDBC_COLUMNS = 500;

  /** With room to spare: the change log grows with the widest key. */
  private static final int OWN_COLUMNS = 100;

  private ToolCheck() {}

  /** A tool that needs a setting, most often because it compares the file's whole schema. */
  private record Inspector(String name, Set<String> tables, String what, String advice) {}

  static void run(Connection connection, DatabaseSchema schema, Findings findings)
      throws SQLException {
    List<String> tables = new ArrayList<>();
    try (Query query =
        new Query(
            connection, "SELECT name FROM main.sqlite_schema WHERE type='table' ORDER BY name")) {
      query.forEach(row -> tables.add(row.text(0)));
    }
    Set<String> folded = tables.stream().map(Sql::fold).collect(Collectors.toSet());
    for (Inspector tool : INSPECTORS) {
      if (folded.containsAll(tool.tables())) {
        findings.warning(Topic.TOOL, tool.name(), tool.what(), tool.advice());
      }
    }
    if (folded.containsAll(POCKETBASE)
        && Statements.number(
                connection,
                "SELECT count(*) FROM pragma_table_info('_params') WHERE name IN ('id','value')")
            == 2) {
      pocketBaseBackups(connection, findings);
    }
    columns(schema, findings);
    for (String table : tables) {
      OtherReplicators.owner(table).ifPresent(owner -> leftOut(table, owner, findings));
      LockTables.owner(table).ifPresent(owner -> lock(table, owner, schema, findings));
    }
  }

  /** Its settings are JSON, unless they are encrypted. */
  private static void pocketBaseBackups(Connection connection, Findings findings)
      throws SQLException {
    Optional<String> schedule =
        Statements.text(
            connection,
            "SELECT iif(json_valid(CAST(value AS TEXT)), ifnull(json_extract(CAST(value AS TEXT), '$.backups.cron'), ''), '') FROM main._params WHERE id='settings'");
    schedule
        .filter(cron -> !cron.isBlank())
        .ifPresent(
            cron ->
                findings.warning(
                    Topic.TOOL,
                    "PocketBase's backups",
                    "its schedule \"%s\" zips the file while Marmot writes it, which gives corrupt copies"
                        .formatted(cron),
                    "turn it off under Settings, Backups, and back up as docs/guides/pocketbase.md says"));
  }

  /** sqlite-jdbc lists all columns in one compound SELECT, of which SQLite allows 500 terms. */
  private static void columns(DatabaseSchema schema, Findings findings) {
    int columns =
        schema.tables().values().stream()
            .mapToInt(table -> table.key().size() + table.columns().size())
            .sum();
    if (columns > JDBC_COLUMNS - OWN_COLUMNS && columns <= JDBC_COLUMNS) {
      findings.note(
          "Hibernate",
          "with Marmot's tables the file may have over 500 columns, which sqlite-jdbc cannot list at once",
          "set hibernate.hbm2ddl.jdbc_metadata_extraction_strategy=individually");
    }
  }

  private static void leftOut(String table, String owner, Findings findings) {
    findings.note(
        "table " + table,
        "it belongs to " + owner + " and says where this one file stands, so it is left out",
        "");
  }

  private static void lock(String table, String owner, DatabaseSchema schema, Findings findings) {
    if (schema.tables().containsKey(table)) {
      findings.warning(
          Topic.TOOL,
          owner,
          "its lock table " + table + " replicates, which can keep it from taking the lock",
          "after upgrading all nodes, drop the table on one; the new one stays local");
    } else {
      findings.note("table " + table, "it is the lock of " + owner + ", and stays local", "");
    }
  }
}
