package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Decision;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.DecisionLog;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.file.scratch.Scratch;
import dev.marmot.sqlite.mirror.Applying;
import dev.marmot.sqlite.mirror.Corrections;
import dev.marmot.sqlite.mirror.Decider;
import dev.marmot.sqlite.mirror.EarlierValues;
import dev.marmot.sqlite.mirror.Resolver;
import dev.marmot.sqlite.mirror.RowState;
import dev.marmot.sqlite.mirror.RowStates;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The rows of one change set where several nodes write: a mirror decides about them, and the
 * application's file follows (docs/internals/merging.md). Confined to that change set.
 */
final class DecidedRows {
  private final ApplyTransaction tx;
  private final WriterWindow window;
  private final Applying applying;
  private final boolean mirrored;
  private final Scratch scratch;
  private final List<RowImage> rows;
  private final Map<String, Boolean> tables = new HashMap<>();
  private Decision decision = Decision.NONE;

  /** By key hash, what the file gets under a key that was pending only for a resend. */
  private final Map<Long, RowImage> overridden;

  DecidedRows(ApplyTransaction tx, WriterWindow window, Applying applying) {
    this.tx = tx;
    this.window = window;
    this.applying = applying;
    this.mirrored = tx.merging().usesMirror();
    this.scratch = tx.merging().scratch();
    this.rows = scratch.list();
    this.overridden = scratch.map();
  }

  private MergeTarget target() {
    return tx.merging();
  }

  /** False if it needs no decision. A primary resends rows for their rowids. */
  boolean add(RowImage row) {
    if (!mirrored || (row.edit().kind() == Edit.Kind.NONE && row.resent() && tx.hasOneWriter())) {
      return false;
    }
    Boolean known = tables.get(row.table());
    if (known == null) {
      known = target().groups(tx.row(row)).isPresent();
      tables.put(row.table(), known);
    }
    return known && rows.add(row);
  }

  /**
   * Call before the change set enters the writer window.
   *
   * @param slot its place in its entry, which can hold the change sets of several nodes
   */
  void decide(ProtocolRules rules, Resends resends, int slot) {
    ChangeSet changes = applying.changes();
    if (!mirrored || changes.rows().isEmpty()) {
      return;
    }

    boolean contended = window.isContended(changes);
    if (contended || target().isCopy()) {
      take(slot, () -> decide(rules, contended));
    }
    if (!target().isCopy() && !applying.own()) {
      meetUnseenWrites(new RowStates(tx, window, rules, applying), resends);
    }
  }

  /** The local row under a key may hold a write that no trigger has seen. */
  private void meetUnseenWrites(RowStates states, Resends resends) {
    Set<Long> ineffective = keys(decision.kept());
    for (RowImage image : rows) {
      ReplicaRow row = tx.row(image);
      if (ineffective.contains(image.keyHash())) {
        continue;
      }
      if (row.pending().isEmpty()) {
        resends.noteUnseenDelete(row, applying);
      } else {
        RowState.Race race = states.race(image, row);
        RowImage winner = resends.override(row, race, applying).image();
        if (row.pending().isEmpty()) {
          overridden.put(image.keyHash(), Resolver.isMerged(winner, race) ? merged(row) : winner);
        }
      }
    }
  }

  /** A concurrent patch is applied to the local row, which is then resent. */
  private static RowImage merged(ReplicaRow row) {
    return RowPatches.apply(row.stored().orElse(row.image().keyOnly()), row.image());
  }

  private Decision decide(ProtocolRules rules, boolean contended) {
    List<List<RowImage>> pages = scratch.pages(rows);
    pages.forEach(page -> new EarlierValues(tx).keep(applying, page, contended));
    List<RowImage> left =
        contended || pages.size() > 1 ? rows : new PlainWrites(tx).inMirror(rows, applying);
    return left.isEmpty()
        ? Decision.NONE
        : new Decider(tx, window, rules, applying, contended).decide(left);
  }

  /** In place of rows, takes the decision about those that a schema change refuses. */
  void correct() {
    if (mirrored) {
      take(-1, () -> new Corrections(tx, window, applying).ofSchemaChange());
    }
  }

  private void take(long number, Supplier<Decision> decider) {
    DecisionLog log = target().decisions();
    if (target().isCopy()) {
      decision = decider.get();
      log.keep(applying.position(), number, decision);
    } else {
      decision = log.find(applying.position(), number);
    }
    // Where rows change their keys, several can lose under one key.
    Map<List<Object>, RowImage> logged = scratch.map();
    for (Conflict entry : decision.conflicts()) {
      RowImage row = entry.losing();
      List<Object> identity = List.of(row.keyHash(), entry.reason(), entry.losingOrigin());
      if (logged.computeIfAbsent(identity, _ -> row).values().equals(row.values())) {
        log(entry);
      } else {
        target().logBeside(entry);
      }
    }
    decision.notUndone().forEach(target()::notUndone);
  }

  /** Call after that, so that the window names the writers that a local row loses to. */
  void follow(int self) {
    if (mirrored && !target().isCopy() && (!rows.isEmpty() || decision.changesRows())) {
      new Follower(tx, window, self).follow(applying, rows, decision, overridden);
    }
  }

  /** The change sets at one position share an entry for each row and reason. */
  private void log(Conflict entry) {
    boolean forgotten =
        entry.losingOrigin() == 0
            && entry.reason() != Reason.ORPHANED
            && entry.lostColumns().isEmpty();
    boolean overwritten =
        entry.reason() == Reason.OVERWRITTEN && entry.losingOrigin() != applying.changes().origin();
    if (forgotten || overwritten || entry.reason() == Reason.EQUAL) {
      tx.conflict(entry);
    } else {
      target().replaceConflict(entry);
    }
  }

  /**
   * These and its own rows as they were sent, without what has had no effect. The others count too,
   * since the file may lack a table that the mirror has.
   */
  List<RowImage> effective(List<RowImage> others) {
    List<RowImage> all = joined(others, rows);
    if (!decision.changesRows()) {
      return all;
    }
    Set<Long> without = keys(joined(decision.kept(), decision.derived()));
    Map<Long, RowImage> merged = scratch.byKey(decision.merged());
    Map<Long, RowImage> outdated = scratch.byKey(decision.outdated());
    return scratch.list(
        all.stream()
            .filter(it -> !without.contains(it.keyHash()))
            .flatMap(
                sent -> {
                  RowImage now = merged.getOrDefault(sent.keyHash(), sent);
                  RowImage rest = outdated.get(sent.keyHash());
                  boolean joins = joins(sent, now);
                  Stream<RowImage> written =
                      rest == null
                          ? Stream.of(joins ? now : sent)
                          : Stream.of(rest).filter(it -> !it.edit().former().isEmpty());
                  return joins
                      ? Stream.concat(
                          written, Stream.of(WriterWindow.joined(now, applying.changes())))
                      : written;
                }));
  }

  /** Whether an insert has become an update of the row that had its key. */
  static boolean joins(RowImage sent, RowImage ordered) {
    return sent.edit().kind() == Edit.Kind.INSERT && ordered.edit().kind() == Edit.Kind.WHOLE;
  }

  private List<RowImage> joined(List<RowImage> first, List<RowImage> second) {
    if (second.isEmpty()) {
      return first;
    }
    return first.isEmpty() ? second : scratch.list(Stream.concat(first.stream(), second.stream()));
  }

  private Set<Long> keys(List<RowImage> images) {
    return scratch.set(images.stream().map(RowImage::keyHash));
  }

  /**
   * The mirror's own writes, which no origin has seen before it has applied them. There is an entry
   * for each correction, so that the origin's next change sets count as contended.
   */
  List<WriterEntry> writers(int slot) {
    if (!decision.changesRows()) {
      return List.of();
    }
    // The window has the other nodes' writes of a merged row under its former key.
    Set<Long> merged = keys(decision.merged());
    Stream<RowImage> moved =
        rows.stream()
            .filter(it -> it.edit().hasMovedValues() && merged.contains(it.keyHash()))
            .map(it -> it.edited(Edit.WHOLE, false));
    long position = applying.position();
    return WriterWindow.entries(
        Applying.ofMirror(-1, position).changes(),
        joined(decision.derived(), scratch.list(moved)),
        position,
        slot);
  }
}
