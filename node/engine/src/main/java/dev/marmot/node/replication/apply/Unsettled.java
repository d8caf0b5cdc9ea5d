package dev.marmot.node.replication.apply;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.proto.v1.Settlement;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.Constraints;
import dev.marmot.sqlite.Decision;
import dev.marmot.sqlite.DecisionLog;
import dev.marmot.sqlite.DecisionLog.Event;
import dev.marmot.sqlite.DecisionLog.Event.Kind;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.codec.ChangeSetCodec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The violations that {@link FormerRules} leave in a mirror, and that no node of format 5 may be
 * left to repair. Each mirror knows those since its own upgrade, so a {@link Settlement} carries
 * them through the order log (docs/internals/merging.md#phases). Confined to one transaction.
 */
record Unsettled(ApplyTransaction tx, WriterWindow window) {
  /** Of each sort in one settlement, so that it fits an entry. */
  private static final int MAX_ROWS = 2_000;

  private MergeTarget target() {
    return tx.merging().orElseThrow();
  }

  private DecisionLog log() {
    return target().decisions();
  }

  private Constraints constraints() {
    return target().constraints();
  }

  /** Call after the changes are written, and before they enter the writer window. */
  void note(Applying applying, List<Change> written) {
    Set<String> contested = contested().stream().map(RowImage::table).collect(Collectors.toSet());
    List<Change> changes = written.stream().filter(it -> isWhole(it.former())).toList();
    for (Change change : changes) {
      RowImage row = change.row();
      if (!row.tombstone() && contested.contains(row.table())) {
        add(applying, Kind.CLAIMED, change.former(), row);
      }
      if (!row.tombstone()
          && !change.isNew()
          && !references(change.former()).equals(references(row))) {
        add(applying, Kind.MOVED, change.former(), row);
      }
    }
    if (DecidedRows.isContended(applying.changes(), window)) {
      Map<Long, Change> byKey = new HashMap<>();
      changes.forEach(it -> byKey.put(it.row().keyHash(), it));
      for (RowImage row : new Vacancies(constraints()).suspects(changes)) {
        if (lacksParent(row)) {
          beforeRace(applying.changes(), row, byKey.get(row.keyHash()))
              .ifPresent(before -> add(applying, Kind.ORPHANED, before, row));
        }
      }
    }
  }

  private static boolean isWhole(RowImage row) {
    return row.tombstone() || row.values().size() == row.shape().columns().size();
  }

  private List<Optional<List<SqliteValue>>> references(RowImage row) {
    return constraints().from(row.table()).stream().map(it -> it.of(row)).toList();
  }

  private boolean lacksParent(RowImage row) {
    return constraints().from(row.table()).stream()
        .anyMatch(it -> it.of(row).filter(values -> it.parent(values).isEmpty()).isPresent());
  }

  /** The orphan's version before the race; empty if its application has made it on purpose. */
  private Optional<RowImage> beforeRace(ChangeSet changes, RowImage row, @Nullable Change own) {
    if (own != null && !references(own.former()).equals(references(row))) {
      boolean missed =
          constraints().from(row.table()).stream()
              .flatMap(it -> it.of(row).map(it::parentKey).stream())
              .anyMatch(key -> key.isEmpty() || isUnseen(changes, key.get()));
      return Optional.of(own.former()).filter(it -> missed);
    }
    long shown = changes.shownOrOthers(row.keyHash());
    if (window.insertedAt(row.keyHash(), shown, changes.origin(), changes.file()) >= 0) {
      return Optional.of(row.keyOnly());
    }
    return log().ofKey(row.keyHash(), shown).stream()
        .filter(it -> it.kind() == Kind.MOVED && it.file() != changes.file())
        .findFirst()
        .map(Event::before);
  }

  private boolean isUnseen(ChangeSet changes, RowImage key) {
    long shown = changes.shownOrOthers(key.keyHash());
    return window.unseenReplacer(key.keyHash(), shown, changes.origin(), changes.file()) != null;
  }

  private void add(Applying applying, Kind kind, RowImage before, RowImage after) {
    log()
        .add(
            new Event(
                0,
                applying.position(),
                applying.changes().file(),
                kind,
                RowHistory.outline(tx, before),
                RowHistory.outline(tx, after)));
  }

  private List<RowImage> contested() {
    List<RowImage> rows = new ArrayList<>();
    tx.forEachWaiting(
        0,
        held -> {
          if (held.contested() && target().merges(held.image().table())) {
            rows.add(tx.row(held.image()).image().content());
          }
        });
    return rows;
  }

  /** The stored row of a noted orphan, if it still is one. */
  private Optional<RowImage> orphan(RowImage noted) {
    ReplicaRow row = tx.row(noted);
    return row.stored()
        .filter(it -> references(it).equals(references(row.image())) && lacksParent(it));
  }

  /**
   * What this mirror has to propose.
   *
   * @param first whether rejected rows are worth a settlement although it has noted nothing of them
   */
  Optional<Settlement> proposal(boolean first) {
    Set<String> contested = contested().stream().map(RowImage::table).collect(Collectors.toSet());
    List<RowImage> orphans = noted(Kind.ORPHANED, it -> orphan(it).isPresent());
    List<RowImage> claims = noted(Kind.CLAIMED, it -> contested.contains(it.table()));
    return orphans.isEmpty() && claims.isEmpty() && !(first && !contested.isEmpty())
        ? Optional.empty()
        : Optional.of(
            Settlement.newBuilder().setOrphans(encode(orphans)).setClaims(encode(claims)).build());
  }

  /** Of each key the oldest note, since all rows fit together in those versions. */
  private List<RowImage> noted(Kind kind, Predicate<RowImage> open) {
    Set<Long> keys = new HashSet<>();
    return log().ofKind(kind).stream()
        .filter(it -> open.test(it.after()) && keys.add(it.after().keyHash()))
        .limit(MAX_ROWS)
        .flatMap(it -> Stream.of(it.before(), it.after()))
        .map(it -> tx.row(it).image()) // a frame keeps the order only within one shape
        .toList();
  }

  private static ByteString encode(List<RowImage> rows) {
    return rows.isEmpty() ? ByteString.EMPTY : ByteString.copyFrom(ChangeSetCodec.encode(rows));
  }

  private static List<List<RowImage>> decode(ByteString pairs) {
    return pairs.isEmpty()
        ? List.of()
        : Lists.partition(ChangeSetCodec.decode(pairs.toByteArray()), 2);
  }

  /** The decisions of a settlement, which only a mirror takes. */
  List<Supplier<Decision>> steps(Settlement settlement, long position) {
    List<Supplier<Decision>> steps = new ArrayList<>();
    steps.add(() -> settleClaims(decode(settlement.getClaims()), position));
    for (List<RowImage> pair : decode(settlement.getOrphans())) {
      steps.add(() -> settleOrphan(pair.get(0), pair.get(1), position));
    }
    return steps;
  }

  private Decision settleClaims(List<List<RowImage>> pairs, long position) {
    List<RowImage> contested = contested();
    Map<Long, RowImage> earlier = new HashMap<>();
    contested.forEach(row -> tx.row(row).stored().ifPresent(it -> earlier.put(row.keyHash(), it)));
    for (List<RowImage> pair : pairs) {
      earlier.put(pair.get(1).keyHash(), tx.row(pair.get(0)).image());
      log().forget(Kind.CLAIMED, pair.get(1).keyHash());
    }
    long base = contested.stream().mapToLong(this::beforeWrite).min().orElse(position);
    return new Corrections(tx, window, Applying.ofMirror(base, position))
        .ofRows(
            contested,
            row ->
                Stream.ofNullable(earlier.get(row.keyHash()))
                    .map(it -> withUnique(row, it))
                    .toList());
  }

  private RowImage withUnique(RowImage row, RowImage earlier) {
    ColumnGroups groups = target().groups(tx.row(row)).orElseThrow();
    return earlier.tombstone() ? earlier : groups.revert(row, earlier, groups.unique());
  }

  /** Only rows that were inserted since then count as new. */
  private long beforeWrite(RowImage row) {
    long written = window.positionOf(row);
    return written < 0 ? window.afterLastRow() : written - 1;
  }

  private Decision settleOrphan(RowImage before, RowImage noted, long position) {
    log().forget(Kind.ORPHANED, noted.keyHash());
    Optional<RowImage> row = orphan(noted);
    if (row.isEmpty()) {
      return Decision.NONE;
    }
    long inserted = window.insertedAt(noted.keyHash(), -1, 0, 0);
    long base = before.tombstone() && inserted >= 0 ? inserted - 1 : window.positionOf(noted);
    if (!before.tombstone()) {
      log().add(new Event(0, position, 1, Kind.CHANGED, before, noted));
    }
    return new Corrections(tx, window, Applying.ofMirror(base, position)).ofOrphan(row.get());
  }
}
