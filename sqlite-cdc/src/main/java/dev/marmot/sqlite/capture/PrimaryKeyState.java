package dev.marmot.sqlite.capture;

import dev.marmot.proto.v1.KeyState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.db.ApplicationTransactions;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.DatabaseSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends what a single writer's file has besides its rows: sequences and rowids
 * (docs/internals/protocol.md#rowids-and-sequences). Confined to the origin thread.
 */
final class PrimaryKeyState {
  private final Connection connection;
  private final SchemaTracker<CaptureTable> tracker;
  private final BooleanSupplier alone;
  private final SequenceWatch sequences;

  /** Null unless this node is the single writer. */
  private @Nullable RowidResend resend;

  /** Newest row of the change log that a complete change set has covered. */
  private long covered;

  /** Whether a change set has said that all rowids are sent. The file learns it much later. */
  private boolean announced;

  /**
   * @param alone whether this node is the single writer, and all nodes take its keys
   */
  PrimaryKeyState(
      Connection connection, SchemaTracker<CaptureTable> tracker, BooleanSupplier alone) {
    this.connection = connection;
    this.tracker = tracker;
    this.alone = alone;
    this.sequences = new SequenceWatch(connection);
  }

  private DatabaseSchema schema() {
    return tracker.tables().schema();
  }

  /** Whether rows travel with their rowids, until the next call. */
  boolean begin() throws SQLException {
    if (!alone.getAsBoolean()) {
      resend = null;
      sequences.forget();
    } else if (resend == null) {
      resend = new RowidResend(connection);
      announced = false;
    }
    return resend != null;
  }

  /** Whether there is something to log although nobody has committed. */
  boolean isDue() {
    return alone.getAsBoolean() && (resend == null || resend.isDue(schema()));
  }

  /**
   * Logs a row if something is unsent and no change set is coming anyway. Call outside a
   * transaction.
   *
   * @param newest newest row of the change log
   * @param applied newest one that the file has applied
   * @return whether it may have logged one
   */
  boolean log(long newest, long applied) throws SQLException {
    RowidResend rowids = begin() ? resend : null;
    if (rowids == null || newest > Math.max(covered, applied) || !tracker.isKnown()) {
      return false;
    }
    boolean resends = rowids.isDue(schema());
    if (!resends && !hasUnsentSequences()) {
      return false;
    }
    List<Runnable> committed = new ArrayList<>(1);
    var unused =
        ApplicationTransactions.of(connection)
            .turn(false)
            .write(
                connection,
                "log sequences and rowids",
                () -> {
                  committed.clear();
                  if (resends && tracker.current()) {
                    committed.add(rowids.step(schema()));
                  }
                  ChangeLog.addEmptyRow(connection);
                  return true;
                });
    committed.forEach(Runnable::run);
    return true;
  }

  private boolean hasUnsentSequences() throws SQLException {
    Statements.execute(connection, "BEGIN");
    try {
      // The capture of a schema change logs a row anyway.
      return tracker.current() && !sequences.unsent(schema()).isEmpty();
    } finally {
      Statements.execute(connection, "ROLLBACK");
    }
  }

  /**
   * What goes with these rows. Call in their read transaction, after {@link #begin}.
   *
   * @param afterSeq the capture began behind this row of the change log
   * @param maxSeq it covers the log up to this one
   * @param complete whether no row is left
   */
  KeyState with(List<RowImage> rows, long afterSeq, long maxSeq, boolean complete)
      throws SQLException {
    if (afterSeq < covered) {
      sequences.forget(); // a change set was given up
      covered = afterSeq;
      announced = false;
    }
    sequences.forget(rows);
    covered = complete ? maxSeq : covered;
    if (resend == null || !complete) {
      return KeyState.getDefaultInstance();
    }
    boolean news = !announced && !resend.isDue(schema()) && resend.isNews();
    announced |= news;
    return KeyState.newBuilder()
        .putAllSequences(sequences.send(schema()))
        .setRowidsSent(news)
        .build();
  }
}
