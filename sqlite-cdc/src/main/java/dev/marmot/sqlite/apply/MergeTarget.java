package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.capture.patch.RememberedRows;
import dev.marmot.sqlite.capture.patch.TableRules;
import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.codec.SchemaCodec;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.UniqueRules;
import dev.marmot.sqlite.file.scratch.Scratch;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.schema.NameIds;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The primitives of merging in one apply transaction (docs/internals/merging.md). All rows are
 * those of that transaction, and all images come back in this node's columns. Confined to the
 * applier thread.
 */
public final class MergeTarget {
  private static final Logger log = LoggerFactory.getLogger(MergeTarget.class);
  private static final String READ = "read the before-images";

  private final ApplyTransaction tx;
  private final RowContext in;
  private final MergeState state;
  private final long applied;

  private final Map<Long, Boolean> tablesWithInserts = new HashMap<>();
  private final IdentityHashMap<TableSchema, Boolean> alteredHere = new IdentityHashMap<>();

  /** Hashes of the keys under which the mirror, read before the present entry, still has a row. */
  private final Set<Long> vacated = new HashSet<>();

  private final Constraints constraints;
  private final MissingValues missingValues;

  private long covered;

  /** Of the present change set. */
  private long capturedMillis;

  /** In an installation, this node's versions that the snapshot has, by key hash. */
  private Optional<Map<Long, List<RowImage>>> sentEarlier = Optional.empty();

  /** Read when an undo first needs it. */
  private @Nullable Map<Long, List<RememberedRows.Version>> outbox;

  /**
   * @param applied newest change log row of the change sets that the file had before
   */
  MergeTarget(ApplyTransaction tx, RowContext in, long applied) {
    this.tx = tx;
    this.in = in;
    this.state = in.side().merging();
    this.applied = applied;
    this.covered = applied;
    this.constraints = new Constraints(tx, in);
    this.missingValues = new MissingValues(in);
  }

  public boolean keeps(MergeRule rule) {
    return in.side().options().keeps(rule);
  }

  public int bound(int usual) {
    return in.side().options().bound(usual);
  }

  /**
   * Whether several nodes write at this position, so that a mirror decides and the file follows it.
   */
  public boolean usesMirror() {
    return state.phase().needsMirror(tx.hasOneWriter());
  }

  public MergePhase phase() {
    return state.phase();
  }

  public void changePhase(MergePhase next) {
    in.open().run("save the phase of merging", () -> state.changePhase(next));
  }

  /** Whether the file is a copy: nothing is sent from it. */
  public boolean isCopy() {
    return !in.side().again().sends();
  }

  /** Replaces the cluster's policy, unless the text is of an outdated version. */
  public void changePolicy(String text) {
    MergePolicy next;
    try {
      next = MergePolicy.parse(text);
    } catch (IllegalArgumentException e) {
      log.atWarn().setCause(e).log("unreadable merge policy ignored"); // as on every node
      return;
    }
    if (next.version() == state.policy().version() + 1) {
      in.open().run("save the merge policy", () -> state.changePolicy(next));
    }
  }

  /** Empty if the row's table does not replicate here. */
  public Optional<ColumnGroups> groups(ReplicaRow row) {
    return rules(row).map(rules -> rules.groups(state.policy(), in.side().options()));
  }

  private Optional<TableRules> rules(ReplicaRow row) {
    return row instanceof TableRow stored && stored.table().documents().isEmpty()
        ? Optional.of(in.open().get("read the schema", stored.table()::rules))
        : Optional.empty();
  }

  /** Whether the row's table may have had writes whose keys are not in the change log. */
  public boolean mayHaveUnseenWrites(ReplicaRow row) {
    return row instanceof TableRow stored
        && state.isActive()
        && state.mayHaveUncertainTables()
        && in.open()
            .get("read the schema", state::uncertainTables)
            .contains(stored.table().schema().identity());
  }

  /** Whether the image is known to violate a CHECK, NOT NULL or STRICT type of its table. */
  public boolean violatesCheck(ReplicaRow row) {
    return rules(row)
        .filter(rules -> in.open().get("check a row", () -> rules.violatesCheck(row.image())))
        .isPresent();
  }

  /** By column, the declared defaults that are the same for every row of the table. */
  public Map<Integer, SqliteValue> defaults(ReplicaRow row) {
    return rules(row).map(it -> in.open().get("read the schema", it::defaults)).orElse(Map.of());
  }

  public boolean hasExpressions(ReplicaRow row) {
    return rules(row).filter(TableRules::hasExpressions).isPresent();
  }

  /**
   * Whether two inserts with one UNIQUE value stand for one row, which gets the children of both.
   */
  public boolean areDuplicates(RowImage later, RowImage earlier) {
    String table = later.table();
    return upserts(table)
        || (!constraints.keys().to(table).isEmpty()
            && !state.policy().keepsDistinct(table)
            && (state.policy().says(PolicyRule.Kind.FOLLOW, table) || areEqual(later, earlier)));
  }

  /** Whether they differ only in their keys and in when they were written, and may count as one. */
  public boolean areEqual(RowImage later, RowImage earlier) {
    return !state.policy().keepsDistinct(later.table())
        && (later.values().equals(earlier.values())
            || rules(tx.row(later))
                .filter(it -> it.differOnlyInTime(later, earlier, capturedMillis))
                .isPresent());
  }

  /** Whether the last writer's whole row stays, also against a delete. */
  public boolean overwrites(String table) {
    return !state.merges(table);
  }

  public boolean isDisposable(String table) {
    return state.policy().isDisposable(table);
  }

  /** Whether an update keeps its row against a concurrent delete. */
  public boolean keepsUpdatedRows(String table) {
    return !overwrites(table) && state.policy().says(PolicyRule.Kind.KEEP, table);
  }

  /** When the origin has found the rows that follow; it tells which values are times of writing. */
  public void capturedAt(long millis) {
    capturedMillis = millis;
  }

  /** Whether the policy adds the counters of such rows. */
  public boolean upserts(String table) {
    return !overwrites(table)
        && state.policy().says(PolicyRule.Kind.UPSERT, table)
        && state.policy().says(PolicyRule.Kind.COUNTER, table)
        && !state.policy().keepsDistinct(table);
  }

  /** Whether the row's table has a declaration that an origin at this position did not know. */
  public boolean isAlteredAfter(ReplicaRow row, int origin, long position) {
    return row instanceof TableRow stored
        && in.side().tracker().isAlteredAfter(stored.table().schema(), origin, position);
  }

  /** Whether a schema change that is not ordered yet may have changed the table's CHECKs. */
  public boolean mayCheckDifferently(ReplicaRow row) {
    SchemaTracker<?> tracker = in.side().tracker();
    if (!(row instanceof TableRow stored) || tracker.known().isEmpty()) {
      return false;
    }
    long id = stored.table().schema().identity();
    MigratedTable here = tracker.known().get().tables().get(id);
    MigratedTable there = tracker.ordered().tables().get(id);
    return here != null && there != null && !here.hasChecksOf(there);
  }

  /** Whether this file has changed the row's table, and that is not ordered yet. */
  public boolean isAlteredHere(ReplicaRow row) {
    SchemaTracker<?> tracker = in.side().tracker();
    if (!(row instanceof TableRow stored) || tracker.known().isEmpty()) {
      return false;
    }
    return alteredHere.computeIfAbsent(
        stored.table().schema(),
        it ->
            !Objects.equals(
                tracker.known().get().tables().get(it.identity()),
                tracker.ordered().tables().get(it.identity())));
  }

  /** The same for a new UNIQUE index of that table. It reads the table's declaration. */
  public boolean isIndexedHere(ReplicaRow row) {
    SchemaTracker<?> tracker = in.side().tracker();
    return row instanceof TableRow stored
        && tracker.known().isPresent()
        && !UniqueRules.wordsOfNew(
                stored.table().schema().identity(), tracker.ordered(), tracker.known().get())
            .isEmpty();
  }

  /**
   * In a mirror, the ordered rows that this transaction's schema change refuses: those that wait
   * outside their tables, and those that violate a new CHECK.
   *
   * @param unseen by key hash, whether the author may not have checked a row
   */
  public List<RowImage> refusedBySchema(int origin, LongPredicate unseen) {
    return in.side()
        .migration()
        .map(
            it ->
                in.open()
                    .get(
                        "check the rows of a table",
                        () -> new RefusedBySchema(tx, in.side(), it).find(origin, unseen)))
        .orElse(List.of());
  }

  /** In a mirror, whether another node has already made a change set's schema change. */
  public boolean repeatsMigration(ChangeSet changes) {
    Optional<FileSchema> before = in.side().migration().map(it -> it.backfill().before());
    return before.isPresent()
        && changes.schema().stream()
            .map(SchemaCodec::decode)
            .anyMatch(it -> it.repeatsPartOf(before.get()));
  }

  /** The columns of a row that this transaction's schema change has added. */
  public List<Integer> addedColumns(RowImage row) {
    return in.side()
        .migration()
        .map(it -> it.backfill().addedColumns(row.shape()))
        .orElse(List.of());
  }

  /** How many indexes that this transaction's schema change has made may have a collision. */
  public long newIndexes(Constraints.Collision collision) {
    TableShape shape = collision.other().shape();
    return in.side().migration().stream()
        .flatMap(it -> it.newlyUnique(NameIds.table(shape)).stream())
        .map(
            words ->
                IntStream.range(0, shape.columns().size())
                    .filter(it -> words.contains(Sql.fold(shape.columns().get(it))))
                    .boxed()
                    .toList())
        .filter(columns -> !columns.isEmpty() && collision.columns().containsAll(columns))
        .count();
  }

  /** The present entry has moved the ordered row away from this key. */
  public void vacated(RowImage key) {
    vacated.add(key.keyHash());
  }

  void entryApplied() {
    vacated.clear();
  }

  private interface Question<T> {
    Optional<T> to(RememberedRows rows) throws SQLException;
  }

  private <T> Optional<T> ask(Question<T> question) {
    return ask(covered, question);
  }

  private <T> Optional<T> ask(long ownSeq, Question<T> question) {
    Optional<RememberedRows> rows = state.remembered(tx.appliedPosition(), ownSeq, vacated);
    return rows.isEmpty()
        ? Optional.empty()
        : in.open()
            .get(
                READ,
                () -> {
                  state.scan();
                  return question.to(rows.get());
                });
  }

  private <T> Optional<T> recall(ReplicaRow row, Question<T> question) {
    return state.isValid(row.image().keyHash()) ? ask(question) : Optional.empty();
  }

  /** This node's change sets up to a change log row are applied now. */
  public void ownApplied(long maxSeq) {
    covered = Math.max(covered, maxSeq);
    state.ownApplied(covered);
  }

  private RowKey key(ReplicaRow row) {
    return row.key();
  }

  private List<RowImage> shadowed(ReplicaRow row) {
    List<RowImage> kept = in.open().get(READ, () -> in.kept().hidden().withSeen(key(row)));
    return kept.isEmpty()
        ? kept
        : kept.stream().map(image -> tx.row(image).image().content()).toList();
  }

  /** The ordered row or tombstone under a pending key; empty if it is not known. */
  public Optional<RowImage> ordered(ReplicaRow row) {
    return shadowed(row).stream().findFirst().or(() -> beforeImage(row));
  }

  /** The mirror's row before the present entry; see {@link RememberedRows#ordered}. */
  public Optional<RowImage> mirrored(ReplicaRow row) {
    return row instanceof TableRow stored && state.isValid(row.image().keyHash())
        ? ask(rows -> rows.ordered(stored.table().schema().identity(), row.image()))
            .map(it -> tx.row(it).image().content())
        : Optional.empty();
  }

  private Optional<RowImage> beforeImage(ReplicaRow row) {
    return isUntouched(row) ? recall(row, rows -> rows.at(row.image(), covered)) : Optional.empty();
  }

  /** The ordered values on which the local writes of a pending key are based, if they are known. */
  public Optional<RowImage> seen(ReplicaRow row) {
    return seenInFile(row).or(() -> beforeImage(row));
  }

  private Optional<RowImage> seenInFile(ReplicaRow row) {
    List<RowImage> kept = shadowed(row);
    return kept.isEmpty() && isKeptOut(row)
        ? Optional.of(row.image().keyOnly().content())
        : kept.stream().skip(1).findFirst();
  }

  /** Whether the application found no row. A rejected one can leave an older version there. */
  private boolean isKeptOut(ReplicaRow row) {
    return row.held().filter(Held::contested).isPresent() && inserts(row, false);
  }

  /**
   * Call before that snapshot changes anything.
   *
   * @param placed gives the present keys to a row that this node has captured at a position
   */
  public void readOutbox(long maxSeq, BiFunction<RowImage, Long, RowImage> placed) {
    sentEarlier =
        ask(
            applied,
            rows ->
                rows.sentEarlier(
                    maxSeq,
                    (sent, base) ->
                        Optional.of(tx.row(placed.apply(sent, base)))
                            .filter(row -> row.pending().orElse(0) > maxSeq)
                            .map(ReplicaRow::image)));
  }

  /** The same after a snapshot that has this node's change sets up to this change log row. */
  public Optional<RowImage> seenAfter(ReplicaRow row, long maxSeq) {
    RowImage key = row.image();
    Optional<RowImage> kept = seenInFile(row);
    if (kept.isPresent() ? maxSeq <= applied : !isUntouched(row)) {
      return kept;
    }
    if (state.isValid(key.keyHash())) {
      return afterOwn(key, kept, maxSeq);
    }
    return state
        .renumbering(key.keyHash())
        .filter(moved -> kept.isEmpty())
        .flatMap(
            moved -> afterOwn(key.under(key.key(), moved.from()), kept, maxSeq).map(moved.change()))
        .map(RowImage::content);
  }

  /** Versions that an earlier process has sent are only in the outbox. */
  private Optional<RowImage> afterOwn(RowImage key, Optional<RowImage> seen, long maxSeq) {
    long upTo = Math.max(applied, maxSeq);
    return ask(
        applied,
        rows -> {
          Optional<RowImage> known =
              seen.isPresent() ? rows.advance(seen.get(), applied, upTo) : rows.at(key, upTo);
          return known.isPresent() || sentEarlier.isEmpty()
              ? known
              : rows.replay(key, seen, sentEarlier.get().getOrDefault(key.keyHash(), List.of()));
        });
  }

  /** Whether no write of another node has come under the key since it became pending. */
  public boolean isUntouched(ReplicaRow row) {
    return !in.open().get(READ, () -> in.kept().skipped().contains(key(row)))
        && row.held().isEmpty();
  }

  /** Stores the result of {@link #seen} beside the row's shadowed image, if it has one. */
  public void keepSeen(ReplicaRow row, RowImage seen) {
    Optional<RowImage> ordered = shadowed(row).stream().findFirst();
    if (ordered.isPresent() && ordered.get().shape().equals(seen.shape())) {
      in.open()
          .run(
              "remember a shadowed row",
              () -> in.kept().hidden().addSeen(key(row), ordered.get(), seen.content()));
    }
  }

  /** Whether the version that this node has sent of the row, up to now, is in memory. */
  public boolean remembersSent(ReplicaRow row) {
    return !hasLostLocalWrites(row)
        && recall(row, rows -> Optional.of(rows.hasSent(row.image(), covered))).orElse(false);
  }

  /** The key that pending UPDATEs have given the row which was under this one. */
  public Optional<List<SqliteValue>> newKey(ReplicaRow row) {
    return recall(row, rows -> rows.newKey(row.image(), row.stored().isEmpty()));
  }

  /** Whether there is such a key, also for a row that this transaction has just put here. */
  public boolean hasLeft(ReplicaRow row) {
    return newKey(row).isPresent()
        || recall(row, rows -> rows.isLeft(row.image(), covered)).orElse(false);
  }

  /** Whether pending writes may have put another row under the key. */
  public boolean hasOtherRow(ReplicaRow row) {
    return hasLeft(row) || reinserts(row);
  }

  /** Whether the newest pending write is an UPDATE; a row that is gone has then got another key. */
  public boolean wasUpdatedLast(ReplicaRow row) {
    return recall(row, rows -> rows.wasUpdatedLast(row.image())).orElse(false);
  }

  private Optional<List<SqliteValue>> formerKey(ReplicaRow row) {
    return hasLostLocalWrites(row)
        ? Optional.empty()
        : recall(row, rows -> rows.formerKey(row.image()));
  }

  /**
   * What each version on its way makes of the ordered row, the newest first. An undo tries these
   * before that row, since its patch would take them back.
   */
  public List<RowImage> inFlight(ReplicaRow row) {
    if (row.pending().isEmpty() || hasLostLocalWrites(row)) {
      return List.of();
    }
    Optional<RowImage> ordered = ordered(row);
    return recall(row, rows -> rows.inFlight(row.image(), ordered, () -> outbox(rows)))
        .orElse(List.of());
  }

  private Map<Long, List<RememberedRows.Version>> outbox(RememberedRows rows) throws SQLException {
    if (outbox == null) {
      outbox = rows.outbox();
    }
    return outbox;
  }

  /** Whether exactly one version of the row is on its way, and has the image's values. */
  public boolean isInFlight(ReplicaRow row) {
    if (hasLostLocalWrites(row)
        || recall(row, rows -> Optional.of(rows.sendsForgotten(row.image(), covered)))
            .orElse(false)) {
      return false;
    }
    return recall(row, rows -> rows.onlyVersionAfter(row.image(), covered))
        .filter(row.image()::sameContent)
        .isPresent();
  }

  /** Whether the pending writes of the key are known to delete a row and then insert one. */
  public boolean reinserts(ReplicaRow row) {
    return !hasLostLocalWrites(row)
        && recall(row, rows -> rows.inserts(row.image(), covered, true)).orElse(false);
  }

  /**
   * Whether the pending writes of the key may include the insert of a new row.
   *
   * @param existed whether a row is known to have been there before, which a REPLACE has updated
   */
  public boolean mayInsert(ReplicaRow row, boolean existed) {
    return inserts(row, existed, () -> hasInserts(row)) || (!existed && hadOtherKey(row));
  }

  /** The row of the key from which pending UPDATEs have moved this one. */
  Optional<ReplicaRow> underFormerKey(ReplicaRow row) {
    return recall(row, rows -> rows.sourceKey(row.image()))
        .filter(_ -> !hasLostLocalWrites(row))
        .map(key -> tx.row(tx.under(row.image().keyOnly(), key)))
        .filter(former -> newKey(former).filter(row.image().key()::equals).isPresent());
  }

  /**
   * Whether the writes behind a change log row, or behind the applied ones, are known to insert.
   */
  boolean insertsAfter(ReplicaRow row, long seq, boolean existed) {
    return seq <= covered
        ? inserts(row, existed)
        : recall(row, rows -> rows.inserts(row.image(), seq, existed)).orElse(false);
  }

  private boolean hadOtherKey(ReplicaRow row) {
    return formerKey(row)
        .map(key -> tx.row(tx.under(row.image().keyOnly(), key)))
        // This transaction may have deleted a row that was only updated here.
        .filter(
            former ->
                former.stored().isEmpty()
                    && isUntouched(former)
                    && former.pending().orElse(Long.MAX_VALUE) < Long.MAX_VALUE)
        .isPresent();
  }

  /** The same, but false where that is not known. */
  public boolean inserts(ReplicaRow row, boolean existed) {
    return inserts(row, existed, () -> false);
  }

  private boolean inserts(ReplicaRow row, boolean existed, Supplier<Boolean> withoutHistory) {
    if (hasLostLocalWrites(row)) {
      return false;
    }
    return recall(row, rows -> Optional.of(rows.sendsInsert(row.image(), covered))).orElse(false)
        || recall(row, rows -> rows.inserts(row.image(), covered, existed))
            .orElseGet(withoutHistory);
  }

  /**
   * Whether any insert into the row's table is pending, since the change log has no index for its
   * keys. Only a row that has just been renumbered is worth a search.
   */
  private boolean hasInserts(ReplicaRow row) {
    if (!(row instanceof TableRow stored)) {
      return true;
    }
    long table = stored.table().schema().id();
    OptionalLong key =
        state.isRenumbered(row.image().keyHash()) ? row.image().rowid() : OptionalLong.empty();
    return stored.logged().isPresent()
        && tablesWithInserts.computeIfAbsent(table, any -> hasInserts(table, OptionalLong.empty()))
        && (key.isEmpty() || hasInserts(table, key));
  }

  /** Until the commit, the log also has what this transaction writes. */
  private boolean hasInserts(long table, OptionalLong key) {
    return in.open()
        .get(
            "read the change log",
            () ->
                Statements.number(
                        in.side().connection(),
                        "SELECT 1 FROM main.__marmot_change_log WHERE seq>%d AND seq<=%d AND tbl<0 AND -tbl%%%d=%d%s LIMIT 1"
                            .formatted(
                                covered,
                                in.side().newest(),
                                HookSql.RESENT,
                                table,
                                key.isEmpty() ? "" : " AND k0=" + key.getAsLong()))
                    == 1);
  }

  /** The pending writes of the key are lost: no later patch builds on them. */
  public void forgetLocalWrites(ReplicaRow row) {
    if (row instanceof TableRow stored) {
      stored
          .logged()
          .ifPresent(
              seq -> in.open().run("mark lost writes", () -> state.changeLog().markLost(seq)));
    }
    state.lost().add(row.image().keyHash());
  }

  /**
   * Call before other nodes' writes are merged into a pending row. False if a whole version of it
   * is on its way, which replaces them in any case.
   */
  public boolean beginRebase(ReplicaRow row) {
    if (!hasLostLocalWrites(row)
        && recall(row, rows -> Optional.of(rows.sendsWhole(row.image(), covered))).orElse(false)) {
      return false;
    }
    state.rebased().add(row.image().keyHash());
    return true;
  }

  /** Whether this transaction has called {@link #forgetLocalWrites}. */
  private boolean hasLostLocalWrites(ReplicaRow row) {
    return state.lost().contains(row.image().keyHash());
  }

  /** The key is pending from now on, as if the application had written it. */
  public void send(ReplicaRow row) {
    if (row instanceof TableRow stored && !isCopy()) {
      in.side().again().addPending(stored.table(), row.image().key(), stored.key());
    }
  }

  /** A conflicting write of the row could not be undone. The status warns of that. */
  public void notUndone(Conflict conflict) {
    state.warn(conflict, false);
  }

  public boolean hasPendingKeys() {
    return in.side().again().hasPending() || !in.side().pending().areNone();
  }

  /** The same for the keys of change sets that are still to come. */
  public boolean hasBacklog() {
    return hasPendingKeys() && covered < in.side().newest();
  }

  /** Exact, and slow where many are pending. */
  public boolean hasPendingKeys(String table) {
    boolean[] found = {false};
    in.open()
        .run(
            "read the pending keys",
            () -> {
              TableWriter here = in.side().tables().named(table);
              if (here != null) {
                in.side().pending().forEach(here.schema().id(), seq -> found[0] = true);
              }
            });
    return found[0];
  }

  /** Adds to the conflict log, or replaces the image of the same entry. */
  public void replaceConflict(Conflict conflict) {
    RowKey key = tx.key(conflict.losing());
    in.open().run("log a conflict", () -> in.kept().conflicts().replace(key, conflict));
  }

  /** Adds to the conflict log, although another row has an entry with the same key and reason. */
  public void logBeside(Conflict conflict) {
    RowKey key = tx.key(conflict.losing());
    in.open().run("log a conflict", () -> in.kept().conflicts().addBeside(key, conflict));
  }

  /**
   * Logs a pending row, before the entry's position: there all nodes log the ordered row, which can
   * be this node's as well.
   */
  public void logPending(Conflict conflict) {
    RowKey key = tx.key(conflict.losing());
    in.open().run("log a conflict", () -> in.kept().conflicts().addBefore(key, conflict));
  }

  /** For what grows with a change set. Whoever has finished one may close it. */
  public Scratch scratch() {
    return state.scratch();
  }

  public Constraints constraints() {
    return constraints;
  }

  public MissingValues missingValues() {
    return missingValues;
  }

  public DecisionLog decisions() {
    return new DecisionLog(in.open(), state, isCopy());
  }

  public TimeLog times() {
    return new TimeLog(in.open(), state);
  }

  public Deferrals deferrals() {
    return new Deferrals(in);
  }
}
