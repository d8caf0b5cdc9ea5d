package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.file.ddl.ImageFit;
import dev.marmot.sqlite.file.document.DocumentHashes;
import dev.marmot.sqlite.schema.TableSchema;
import java.util.List;
import java.util.Optional;

/**
 * What this node changes in one row on its own account, and therefore has to send
 * (docs/internals/schema.md#concurrent-writes). Confined to the apply transaction.
 *
 * @param key values of the row's key columns
 */
record RowRepairs(RowContext in, TableRow row, List<SqliteValue> key) {
  private TableSchema table() {
    return row.table().schema();
  }

  private boolean keeps(SchemaRule rule) {
    return in.side().options().keeps(rule);
  }

  void resend() {
    in.side().again().resend(table(), key);
  }

  void send() {
    in.side().again().add(table(), key);
  }

  /** A migration has changed a pending row. One that no application wrote must still yield. */
  void sendAgain() {
    if (in.open()
        .get(
            "read the change log", () -> in.side().resends().isOnlyResent(table(), row.key(), 0))) {
      resend();
    } else {
      send();
    }
  }

  /** Whether it is a document that the application has changed and capture has not found yet. */
  boolean logChangedDocument() {
    DocumentHashes hashes = row.table().documents().orElseThrow();
    return key.get(0) instanceof SqliteValue.Int rowid
        && in.open()
            .get("compare a document", () -> in.side().again().addIfChanged(hashes, rowid.value()));
  }

  /**
   * An inherited document may be nowhere else, so it gives way as a row that waits to be resent.
   */
  Optional<ReplicaRow> overrideInherited() {
    DocumentHashes hashes = row.table().documents().orElseThrow();
    boolean inherited =
        in.side().again().sends()
            && key.get(0) instanceof SqliteValue.Int rowid
            && in.open().get("compare a document", () -> hashes.isInherited(rowid.value()));
    return inherited ? Optional.of(row) : Optional.empty();
  }

  void backfill() {
    Optional<MigrationState> migration =
        in.side().migration().filter(state -> keeps(SchemaRule.BACKFILLS_SURVIVE));
    migration
        .flatMap(state -> row.stored().flatMap(local -> state.backfill().into(local, row.image())))
        .ifPresent(
            filled -> {
              if (TableRow.of(in, row.table(), filled).write() instanceof WriteResult.Stored) {
                migration.orElseThrow().filled().put(filled.keyHash(), filled);
                sendAgain();
              }
            });
  }

  Optional<RowImage> backfilled(RowImage version) {
    return in.side()
        .lastMigration()
        .flatMap(migration -> migration.backfilled(row.image().keyHash(), version));
  }

  /**
   * @param fit how the foreign image was brought into the table's columns
   */
  Optional<ReplicaRow> overrideResend(ImageFit fit, long covered) {
    if (!cancelResend(covered)) {
      return Optional.empty();
    }
    in.side().migration().ifPresent(this::overrideViolating);
    RowImage image = row.image();
    RowImage completed = row.stored().map(local -> fit.completed(image, local)).orElse(image);
    if (!completed.equals(image)) {
      resend();
    }
    return Optional.of(TableRow.of(in, row.table(), completed));
  }

  /** Whether the key was pending only for a resend, and is not any more. */
  boolean cancelResend(long covered) {
    return keeps(SchemaRule.RESENT_ROWS_LOSE)
        && in.open()
            .get(
                "read the change log",
                () ->
                    in.side().resends().cancel(table(), row.key(), row.image().keyHash(), covered));
  }

  /** It waits for the arriving row, as rows that are not pending do, or it would seem deleted. */
  private void overrideViolating(MigrationState migration) {
    RowImage old = migration.violating().get(row.image().keyHash());
    if (old != null) {
      migration.overridden().add(old.keyHash());
      TableRow.of(in, row.table(), in.side().images().of(old).apply(old)).hold(0, Held.WAITING);
    }
  }
}
