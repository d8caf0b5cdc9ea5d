package dev.marmot.sqlite.machine.store;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.kept.ConflictLog;
import dev.marmot.sqlite.file.kept.RemovalLedger;
import dev.marmot.sqlite.file.kept.RemovalLedger.Summary;
import dev.marmot.sqlite.file.kept.RemovedRow;
import dev.marmot.sqlite.file.kept.RemovedRow.State;
import dev.marmot.sqlite.mirror.StaleSweeps;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.TableSchema;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the committed rows that Marmot has removed in the conflict log, and warns until an operator
 * has reviewed them (docs/internals/merging.md#the-conflict-log). Thread-safe.
 */
public final class RemovalReview {
  private static final Logger log = LoggerFactory.getLogger(RemovalReview.class);
  private static final int BATCH = 1_000;
  private static final int MAX_TABLES = 5;

  /** The row of such an entry is gone, or another row has its key. */
  private static final Set<String> REMOVING = Set.of("DISPLACED", "INSERTED_TWICE", "ROLLED_BACK");

  /** These are also logged for rows that stay. */
  private static final Set<String> UNCLEAR = Set.of("ORPHANED", "DROPPED");

  private final Supplier<StatusSide> status;
  private final Supplier<ReplicaState> state;
  private final Supplier<MergePolicy> policy;
  private final RemovalLedger ledger;
  private long scannedFile;
  private long scannedId;
  private long awaitedPosition = -1;
  private volatile Summary summary = Summary.UNREAD;
  private volatile Optional<String> failure = Optional.empty();

  RemovalReview(
      Supplier<StatusSide> status,
      Supplier<ReplicaState> state,
      Supplier<MergePolicy> policy,
      RemovalLedger ledger) {
    this.status = status;
    this.state = state;
    this.policy = policy;
    this.ledger = ledger;
  }

  /** Entries of a node at this position are about to be logged. Their rows may not be here yet. */
  public synchronized void await(long position) {
    awaitedPosition = Math.max(awaitedPosition, position);
  }

  /**
   * Reads on in the conflict log. A failure becomes a warning.
   *
   * @return whether more may be due
   */
  public synchronized boolean step() {
    try {
      open();
      return state.get().position() >= awaitedPosition && scan();
    } catch (SQLException | SqliteReplicationException e) {
      fail(e);
      return false;
    }
  }

  /** Call before entries leave the conflict log. */
  synchronized void scanAll() throws SQLException {
    open();
    boolean more = true;
    while (more) {
      more = scan();
    }
  }

  private void open() throws SQLException {
    if (summary.identity() == 0 || failure.isPresent() || !Files.exists(ledger.file())) {
      summary = ledger.add(List.of());
      failure = Optional.empty();
      scannedId = 0;
    }
  }

  private boolean scan() throws SQLException {
    long file = state.get().file();
    long after = file == scannedFile ? scannedId : 0;
    List<ConflictHead> heads =
        status.get().read("read the conflict log", in -> ConflictLog.heads(in, after, BATCH));
    List<RemovedRow> found = new ArrayList<>();
    Map<List<Object>, Boolean> sweeps = new HashMap<>();
    for (ConflictHead head : heads) {
      if (REMOVING.contains(head.reason())
          || UNCLEAR.contains(head.reason())
          || (head.reason().equals("DELETED")
              && sweeps.computeIfAbsent(
                  List.of(head.position(), head.key().table(), head.winningOrigin()),
                  it -> isSweep(head)))) {
        found.add(
            new RemovedRow(
                head,
                status
                    .get()
                    .withSchema(
                        "read the conflict log", (in, schema) -> stateOf(in, schema, head))));
      }
    }
    if (!found.isEmpty()) {
      summary = ledger.add(found);
    }
    scannedFile = file;
    scannedId = heads.isEmpty() ? after : heads.get(heads.size() - 1).id();
    return heads.size() == BATCH;
  }

  private boolean isSweep(ConflictHead head) {
    return status.get().read("read the conflict log", in -> ConflictLog.countAlike(in, head))
        >= StaleSweeps.ROWS;
  }

  private State stateOf(Connection in, DatabaseSchema schema, ConflictHead head)
      throws SQLException {
    List<LoggedConflict> found = new ArrayList<>(1);
    ConflictLog.forEach(in, head.id() - 1, entry -> entry.id() == head.id() && !found.add(entry));
    if (found.isEmpty() || found.get(0).conflict().losing().tombstone()) {
      return State.KEPT;
    }
    Conflict entry = found.get(0).conflict();
    if (entry.isAbsorbed() || wentWithParent(entry)) {
      return State.REVIEWED;
    }
    RowImage row = entry.losing();
    if (entry.reason() == Conflict.Reason.DISPLACED && isBack(in, schema, row)) {
      return State.KEPT;
    }
    // Today's table tells nothing about an old entry: the application may have deleted its row.
    return row.edit().former().isEmpty()
            && (REMOVING.contains(head.reason())
                || (found.get(0).timeMillis() >= summary.sinceMillis()
                    && entry.now().isEmpty()
                    && LosingRows.isMissing(in, schema, row)))
        ? State.REMOVED
        : State.KEPT;
  }

  /** If a conflict has removed the parent, the parent's own entry warns. */
  private boolean wentWithParent(Conflict entry) {
    return entry.reason() == Conflict.Reason.ORPHANED
        && policy.get().says(PolicyRule.Kind.CASCADE, entry.losing().table());
  }

  /** Without key blocks, SQLite may have given the rowid of a removed row to a new one. */
  private static boolean isBack(Connection in, DatabaseSchema schema, RowImage row)
      throws SQLException {
    return schema
            .table(row.table())
            .filter(
                it ->
                    it.keyKind() == TableSchema.KeyKind.DECLARED
                        || it.keyKind() == TableSchema.KeyKind.WITHOUT_ROWID
                        || it.numbering() == TableSchema.Numbering.BLOCKS)
            .isPresent()
        && !LosingRows.isMissing(in, schema, row);
  }

  /** An operator has written the rows of these entries back. */
  synchronized void restored(List<ConflictHead> entries) {
    try {
      summary =
          ledger.raise(entries.stream().map(it -> new RemovedRow(it, State.REVIEWED)).toList());
    } catch (SQLException e) {
      fail(e); // the row is back all the same
    }
  }

  /**
   * Ends the warning for the rows that are known now.
   *
   * @param table empty for all tables
   * @return how many there were
   */
  public synchronized long dismiss(String table) {
    try {
      scanAll();
      long before = unreviewed(summary);
      summary = ledger.dismiss(table);
      return before - unreviewed(summary);
    } catch (SQLException e) {
      throw new SqliteReplicationException(fail(e), e);
    }
  }

  /** Takes in what another node has listed. */
  public synchronized void learn(List<RemovedRow> rows) {
    try {
      summary = ledger.raise(rows);
    } catch (SQLException e) {
      throw new SqliteReplicationException(fail(e), e);
    }
  }

  /** Changes when the ledger is made anew; 0 until it is read. */
  public long identity() {
    return summary.identity();
  }

  /** For other nodes: the next changes after an id; none while the ledger cannot be read. */
  public synchronized List<RemovedRow> after(long id) {
    try {
      return id < summary.newestId() ? ledger.after(id, BATCH) : List.of();
    } catch (SQLException e) {
      fail(e);
      return List.of();
    }
  }

  @CanIgnoreReturnValue
  private String fail(Exception cause) {
    String text =
        "cannot keep the list of removed rows in %s (%s); free disk space, or delete the file if it is damaged"
            .formatted(ledger.file(), cause.getMessage());
    if (failure.isEmpty()) {
      log.atWarn().setCause(cause).log("cannot keep the list of removed rows");
    }
    failure = Optional.of(text);
    return text;
  }

  private static long unreviewed(Summary of) {
    return sum(of.unreviewed()) + sum(of.swept());
  }

  private static long sum(Map<String, Long> tables) {
    return tables.values().stream().mapToLong(Long::longValue).sum();
  }

  private static String byTable(Map<String, Long> tables) {
    return tables.entrySet().stream()
        .limit(MAX_TABLES)
        .map(table -> table.getValue() + " in " + table.getKey())
        .collect(Collectors.joining(", ", "", tables.size() > MAX_TABLES ? ", ..." : ""));
  }

  /** As of the last {@link #step}; cheap. */
  public List<String> warnings() {
    Summary now = summary;
    long rows = sum(now.unreviewed());
    String remedies =
        "see `marmot conflicts`, write a row back with `marmot conflicts restore ID`, or accept the loss with `marmot conflicts dismiss`";
    List<String> warnings = new ArrayList<>();
    if (rows > 0) {
      warnings.add(
          "Marmot has removed %d committed %s in conflicts or rollbacks (%s); %s"
              .formatted(rows, rows == 1 ? "row" : "rows", byTable(now.unreviewed()), remedies));
    }
    if (!now.swept().isEmpty()) {
      warnings.add(
          "an application has deleted rows in bulk that other nodes had updated meanwhile (%s), as an expiry job does on a node that lags; %s. To prevent it, run the job after `marmot wait`, or add the rule `keep TABLE`"
              .formatted(byTable(now.swept()), remedies));
    }
    failure.ifPresent(warnings::add);
    return warnings;
  }
}
