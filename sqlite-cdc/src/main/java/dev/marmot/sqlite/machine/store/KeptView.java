package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.HeldRow;
import dev.marmot.sqlite.KeptCounts;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.apply.merge.DeclaredReference;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.kept.ConflictKeys;
import dev.marmot.sqlite.file.kept.ConflictLog;
import dev.marmot.sqlite.file.kept.HeldRows;
import dev.marmot.sqlite.file.kept.KeptRows;
import dev.marmot.sqlite.file.kept.RemovalLedger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** What is kept beside the tables, for operators and for other nodes. Thread-safe. */
public final class KeptView {
  private final CurrentFile file;
  private final StoreOptions options;

  private volatile Optional<ConflictRetention> retention = Optional.empty();

  KeptView(CurrentFile file, StoreOptions options) {
    this.file = file;
    this.options = options;
    file.whenMoving(this::configure);
  }

  private void configure(StoreSides sides) {
    ConflictLog conflicts = sides.write().kept().conflicts();
    retention.ifPresent(archive -> conflicts.leaveExcess());
  }

  private StatusSide status() {
    return file.sides().status();
  }

  /**
   * Gives the conflict log an archive, and a list of removed rows beside it. Call before the first
   * apply transaction.
   *
   * @return what keeps the log within its limits from now on; the caller runs it
   */
  public ConflictRetention archiveConflicts(Path directory, LongSupplier maxBytes) {
    RemovalLedger ledger =
        new RemovalLedger(directory.resolveSibling("removed-rows.db"), options.clock().millis());
    RemovalReview removed =
        new RemovalReview(
            this::status,
            () -> file.sides().memory().state(),
            () -> file.sides().beforeImages().policy(),
            ledger);
    ConflictRetention created =
        new ConflictRetention(this::status, options, directory, maxBytes, removed);
    var unused = created.logged(); // counting starts here
    retention = Optional.of(created);
    configure(file.sides());
    return created;
  }

  /** Call after {@link #archiveConflicts}. */
  public RemovalReview removedRows() {
    return retention.orElseThrow().removedRows();
  }

  /** The size of the conflict archive; cheap. */
  public ConflictRetention.Usage archiveUsage() {
    return retention.map(ConflictRetention::usage).orElse(ConflictRetention.Usage.NONE);
  }

  /** Whether the conflict archive is nearly full or cannot be written; cheap. */
  public List<String> archiveWarnings() {
    return retention.map(ConflictRetention::warnings).orElse(List.of());
  }

  /** Like {@link #conflicts}, for the archive, whose entries have ids of their own. */
  public void archivedConflicts(long after, Predicate<LoggedConflict> goOn) {
    retention.ifPresent(archive -> archive.forEach(after, false, goOn));
  }

  /** How much there is; cheap. */
  public KeptCounts counts() {
    return status().read("count conflicts and rejected rows", KeptRows::count);
  }

  /** How many entries of each reason were added since {@link #archiveConflicts}; cheap. */
  public Map<String, Long> loggedConflicts() {
    return retention.map(ConflictRetention::logged).orElse(Map.of());
  }

  /** How many entries of the conflict log have each reason. */
  public Map<String, Long> conflictReasons() {
    return status().read("count conflicts", ConflictLog::reasons);
  }

  /**
   * The conflict log: entries with a larger id, oldest first, until the caller has enough. The
   * caller is quick and asks nothing else of the store meanwhile.
   */
  public void conflicts(long after, Predicate<LoggedConflict> goOn) {
    status().walk("read the conflict log", c -> ConflictLog.forEach(c, after, goOn));
  }

  /** The same for the entries of the log or the archive with a smaller id, newest first. */
  public void conflictsBefore(long before, boolean archived, Predicate<LoggedConflict> goOn) {
    if (archived) {
      retention.ifPresent(archive -> archive.forEach(before, true, goOn));
    } else {
      status().walk("read the conflict log", c -> ConflictLog.forEach(c, before, true, goOn));
    }
  }

  /** The row that is in the place of one that lost; empty when none is. */
  public Optional<RowImage> present(RowImage losing) {
    return status()
        .withSchema(
            "read the row",
            (in, schema) -> LosingRows.present(in, schema, losing, options.largeValues()));
  }

  /** Whether another row has a UNIQUE value of one that lost. */
  public boolean collides(RowImage losing) {
    return status()
        .withSchema("read the row", (in, schema) -> LosingRows.collides(in, schema, losing));
  }

  /** One entry of the conflict log, or of its archive. */
  public Optional<Conflict> conflict(long id, boolean archived) {
    List<Conflict> found = new ArrayList<>(1);
    Predicate<LoggedConflict> first = entry -> entry.id() == id && !found.add(entry.conflict());
    if (archived) {
      archivedConflicts(id - 1, first);
      found.forEach(entry -> retention.orElseThrow().unload(id, entry));
    } else {
      conflicts(id - 1, first);
    }
    return found.stream().findFirst();
  }

  /** Writes entries back, in the name of this node. */
  public ConflictRestore restore(int self) {
    return new ConflictRestore(this, file, options, self);
  }

  /** Ends the warnings about the rows of these entries. */
  void restored(List<ConflictHead> entries) {
    retention.ifPresent(it -> it.removedRows().restored(entries));
  }

  /** Reads the whole conflict log, and the archive if asked. */
  public ConflictUnits units(boolean archive) {
    ConflictUnits units =
        new ConflictUnits(status().read("read the schema", DeclaredReference::read));
    if (archive) {
      archivedConflicts(
          0,
          entry -> {
            units.add(entry, true);
            return true;
          });
    }
    conflicts(
        0,
        entry -> {
          units.add(entry, false);
          return true;
        });
    return units;
  }

  /**
   * What tells entries of the conflict log with a larger id apart, at most so many, oldest first.
   */
  public List<ConflictHead> conflictHeads(long after, int limit) {
    return status().read("read the conflict log", c -> ConflictLog.heads(c, after, limit));
  }

  /** The id of the newest entry of the conflict log, or 0; cheap. */
  public long newestConflict() {
    return status().read("read the conflict log", ConflictLog::newest);
  }

  /** Those of another node's conflict log that this one neither has nor has removed. */
  public List<ConflictHead> lackingConflicts(List<ConflictHead> theirs) {
    List<ConflictHead> lacking =
        status().read("read the conflict log", c -> ConflictKeys.lackingOrOutranked(c, theirs));
    return retention.map(archive -> archive.notRemoved(lacking)).orElse(lacking);
  }

  /** Whole entries, filtered likewise. */
  public List<Conflict> unknownConflicts(List<Conflict> theirs) {
    List<ConflictHead> heads = new ArrayList<>();
    for (Conflict one : theirs) {
      heads.add(head(heads.size(), one));
    }
    return lackingConflicts(heads).stream().map(head -> theirs.get((int) head.id())).toList();
  }

  static ConflictHead head(long id, Conflict entry) {
    RowKey key = new RowKey(entry.losing().table(), ConflictKeys.of(entry.losing()));
    return new ConflictHead(
        id,
        entry.position(),
        key,
        entry.reason().name(),
        entry.losingOrigin(),
        entry.winningOrigin());
  }

  /** Held rows with a larger id, oldest first; as {@link #conflicts}. */
  public void held(long after, Predicate<HeldRow> goOn) {
    status().walk("read the rejected rows", c -> HeldRows.forEach(c, after, goOn));
  }
}
