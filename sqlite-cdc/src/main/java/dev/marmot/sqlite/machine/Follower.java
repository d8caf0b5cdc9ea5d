package dev.marmot.sqlite.machine;

import com.google.common.collect.Iterables;
import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Decision;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Deferrals;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.file.scratch.Scratch;
import dev.marmot.sqlite.mirror.Applying;
import dev.marmot.sqlite.mirror.RowState;
import dev.marmot.sqlite.mirror.RowStates;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives the application's file the rows that the mirror has decided, each under the pending writes
 * of its key (docs/internals/merging.md#the-file-follows). Confined to one apply transaction.
 *
 * <p>An ordered row that the file has not taken is shadowed. Its edit says whether it {@linkplain
 * Edit#replaces replaces} the local row; it is also {@linkplain RowImage#over over} if that was
 * this node's own insert, which has lost.
 */
record Follower(ApplyTransaction tx, WriterWindow window, int self) {
  /** So many are tried again in every transaction. */
  private static final int FEW_DEFERRED = 16;

  /** More are tried after so many applied rows for each, which bounds their share of the work. */
  private static final int ROWS_PER_RETRY = 4;

  private Scratch scratch() {
    return tx.merging().scratch();
  }

  private MergeTarget target() {
    return tx.merging();
  }

  /**
   * Call after {@link MergeTarget#ownApplied}.
   *
   * @param overridden by key hash, rows that take the place of the ordered ones and are resent
   */
  void follow(
      Applying applying, List<RowImage> sent, Decision decision, Map<Long, RowImage> overridden) {
    Map<Long, RowImage> merged = scratch().byKey(decision.merged());
    Map<Long, RowImage> kept = scratch().byKey(decision.kept());
    Map<Long, RowImage> derived = scratch().byKey(decision.derived());
    boolean undisturbed = !target().hasPendingKeys() && !target().deferrals().mayExist();
    Set<Long> newKeys =
        scratch()
            .set(
                Stream.of(sent, decision.merged(), decision.derived())
                    .flatMap(List::stream)
                    .filter(it -> !undisturbed && !it.edit().newKey().isEmpty())
                    .map(it -> tx.under(it, it.edit().newKey()).keyHash()));
    if (!newKeys.isEmpty()) {
      relink(applying.own() ? List.of() : sent, decision);
    }
    List<RowImage> plain = scratch().list();
    List<RowImage> ordered = scratch().list();
    for (RowImage image : sent) {
      long key = image.keyHash();
      RowImage now = derived.remove(key);
      RowImage unchanged = kept.get(key);
      if (applying.own() && unchanged != null) {
        now = ineffective(image, unchanged);
      } else if (now != null && !now.edit().replaces()) {
        now = applying.own() ? ineffective(image, now) : withReplacement(now.content(), Edit.NONE);
      } else if (now != null) {
        now = image.edit().replaces() ? now : withReplacement(now.content(), now.edit());
      } else if (unchanged != null) {
        now = untaken(image, unchanged);
      } else {
        now = overridden.getOrDefault(key, merged.getOrDefault(key, image));
        ReplicaRow row = applying.own() ? null : tx.row(now);
        if (row != null && !newKeys.contains(key) && isPlain(row, undisturbed)) {
          plain.add(now);
          continue;
        }
        Edit edit =
            now.edit().replaces() || DecidedRows.joins(image, now) ? now.edit() : image.edit();
        now = applying.own() ? now.content() : withReplacement(now.content(), edit);
      }
      if (now != null) {
        arrive(tx.row(now), applying, Optional.of(image)).ifPresent(ordered::add);
      }
    }
    for (RowImage now : derived.values()) {
      arrive(tx.row(withReplacement(now.content(), now.edit())), applying, Optional.empty())
          .ifPresent(ordered::add);
    }
    for (List<RowImage> page : scratch().pages(plain)) {
      new PlainWrites(tx).write(page.stream().map(tx::row).toList(), applying.changes().origin());
    }
    writeArrived(ordered, applying.position());
  }

  /** A deferred change of key leads to the key that its row gets now. Call before that arrives. */
  private void relink(List<RowImage> sent, Decision decision) {
    if (!target().deferrals().mayExist()) {
      return;
    }
    Map<Long, RowImage> now = scratch().byKey(sent);
    decision.kept().forEach(it -> now.remove(it.keyHash()));
    decision.merged().stream()
        .filter(it -> it.edit().replaces())
        .forEach(it -> now.put(it.keyHash(), it));
    decision.derived().forEach(it -> now.put(it.keyHash(), it));
    for (RowImage left : deferred(target().deferrals().moves())) {
      Edit edit = left.edit();
      RowImage next = now.get(tx.under(left, edit.newKey()).keyHash());
      if (next != null && !next.edit().newKey().isEmpty()) {
        ReplicaRow row =
            tx.row(
                left.edited(new Edit(edit.kind(), List.of(), next.edit().newKey()), left.over()));
        target().deferrals().shadow(row, seen(row));
      }
    }
  }

  private Optional<RowImage> seen(ReplicaRow row) {
    return row.pending().isPresent()
        ? target().seen(row)
        : Optional.of(row.stored().orElse(row.image().keyOnly()));
  }

  /**
   * Writes rows that need no decision: those of a primary, and documents, which no constraint
   * concerns. Call before they enter the writer window.
   */
  void take(List<RowImage> sent, RowStates states, Resends resends) {
    Applying applying = states.applying();
    List<ReplicaRow> plain = new ArrayList<>(sent.size());
    for (RowImage image : sent) {
      ReplicaRow found = tx.row(image);
      RowState.Race race = states.race(image, found);
      ReplicaRow row = resends.override(found, race, applying);

      if (race.replacer() == null) {
        states.logReplaced(row, race);
        if (isDue(row, applying)) {
          plain.add(row);
        }
      }
    }
    int origin = applying.changes().origin();
    new PlainWrites(tx).write(plain, origin, other -> giveWay(other, states));
  }

  /** Settles the key; false if the row is shadowed or deferred instead, or is stored already. */
  private boolean isDue(ReplicaRow row, Applying applying) {
    OptionalLong newest = row.pending();
    boolean own = applying.own();
    row.unhold();
    if (newest.isPresent() && !(own && newest.getAsLong() <= applying.changes().maxSeq())) {
      row.hide();
      if (!own) {
        row.skip();
        row.backfill();
      }
      return false;
    }
    if (newest.isPresent()) {
      row.settle();
    }
    if (!own && row.awaitsParent()) {
      target().deferrals().defer(row, applying.position());
      return false;
    }
    row.unhide();
    row.unskip();
    target().deferrals().remove(row);
    return !own || !row.image().sameContent(row.stored().orElse(row.image().keyOnly()));
  }

  /**
   * The primary's file cannot hold this row beside one that it has sent. So it is an unsent row of
   * a deposed primary, or else the primary has yet to send its next version.
   */
  private void giveWay(ReplicaRow other, RowStates states) {
    int origin = states.applying().changes().origin();
    if (other.pending().isEmpty()) {
      other.delete();
      other.hold(origin, Held.WAITING);
    } else if (states.rules().keep(Rule.UNSENT_ROWS_YIELD)) {
      long position = states.applying().position();
      tx.conflict(new Conflict(other.image().plain(), self, origin, position, Reason.ROLLED_BACK));
      other.delete();
    }
  }

  /** The other key of a row that has changed its key may be deferred, too. */
  private void writeArrived(List<RowImage> ordered, long position) {
    Deferrals deferrals = target().deferrals();
    Predicate<RowImage> isDeferred = it -> deferrals.contains(tx.row(it));
    if (!deferrals.mayExist() || ordered.stream().noneMatch(isDeferred)) {
      write(List.of(), ordered, position);
    } else if (deferrals.count() <= target().bound(FEW_DEFERRED)) {
      write(deferred(), ordered, position);
    } else if (ordered.stream().anyMatch(this::mayHaveOtherKey)) {
      Stream<RowImage> bothKeys =
          Stream.concat(deferrals.moves().stream(), ordered.stream())
              .filter(it -> !it.edit().newKey().isEmpty())
              .flatMap(it -> Stream.of(it, tx.under(it, it.edit().newKey())));
      write(deferred(scratch().list(bothKeys)), ordered, position);
    } else {
      Stream<RowImage> due =
          ordered.stream().filter(it -> !(isDeferred.test(it) && keepDeferred(tx.row(it))));
      write(List.of(), scratch().list(due), position);
    }
  }

  private boolean mayHaveOtherKey(RowImage row) {
    return !row.edit().newKey().isEmpty()
        || (row.edit().replaces()
            && target().deferrals().mayHaveMoves()
            && tx.row(row).pending().isPresent());
  }

  /** Leaves the row to the next {@link #retry}, unless a pending row has to take it in. */
  private boolean keepDeferred(ReplicaRow row) {
    if (row.pending().isEmpty()) {
      target().deferrals().shadow(row, seen(row));
    }
    return row.pending().isEmpty();
  }

  /** Whether nothing in this file can keep another node's row out, or be kept out by it. */
  private boolean isPlain(ReplicaRow row, boolean undisturbed) {
    if (row.hasUniqueIndexes()
        || row.isWrittenLast()
        || row.isFollowedLocally()
        || target().isAlteredHere(row)) {
      return false;
    }
    return undisturbed
        || (row.pending().isEmpty()
            && target().isUntouched(row)
            && !target().deferrals().contains(row)
            && row.image().edit().newKey().isEmpty()
            && (row.image().inserted() || row.image().edit().kind() != Edit.Kind.INSERT)
            && !target().constraints().isRelated(row.image().table()));
  }

  /**
   * The mirror may have put a rejected row aside for the version that it had stored before. Or a
   * deleted row, which this file still has, is back under the key that its tombstone names.
   */
  private @Nullable RowImage untaken(RowImage sent, RowImage ordered) {
    ReplicaRow row = tx.row(ordered);
    boolean returned = sent.tombstone() && !ordered.edit().newKey().isEmpty();
    return row.held().isPresent() || target().deferrals().contains(row)
        ? withReplacement(ordered.content(), returned ? ordered.edit() : Edit.NONE)
        : null;
  }

  /**
   * The row replaces the local one if the edit does, or if an earlier one has that is not taken
   * yet.
   */
  private RowImage withReplacement(RowImage row, Edit edit) {
    Optional<RowImage> untaken = tx.row(row).hidden().filter(it -> it.edit().replaces());
    if (edit.replaces()) {
      // The local row is still the one that has got the earlier new key.
      return row.edited(
          untaken
              .filter(it -> !it.edit().newKey().isEmpty())
              .map(it -> new Edit(edit.kind(), edit.former(), it.edit().newKey()))
              .orElse(edit),
          false);
    }
    return untaken
        .map(
            it ->
                row.edited(
                    row.tombstone() == it.tombstone() ? it.edit() : replacing(row), it.over()))
        .orElse(row);
  }

  private static Edit replacing(RowImage row) {
    return row.tombstone() ? Edit.DELETE : Edit.INSERT;
  }

  /** The ordered row under a key where this node's write has had no effect. */
  private RowImage ineffective(RowImage sent, RowImage ordered) {
    Edit.Kind kind = sent.edit().kind();
    boolean lost =
        !sent.tombstone()
            && (kind == Edit.Kind.INSERT || (kind == Edit.Kind.UPSERT && ordered.tombstone()));
    if (lost) {
      return ordered.edited(
          new Edit(replacing(ordered).kind(), List.of(), ordered.edit().newKey()), true);
    }
    // The row returns to a key that the application may have given to another one since.
    boolean returns = sent.tombstone() && !sent.edit().newKey().isEmpty() && !ordered.tombstone();
    return withReplacement(ordered.content(), returns ? Edit.INSERT : Edit.NONE);
  }

  /**
   * Settles the key, or else stores what its local row is based on.
   *
   * @param write the change set's row under the key
   * @return empty if the local row is still based on the ordered one
   */
  private Optional<RowImage> arrive(ReplicaRow row, Applying applying, Optional<RowImage> write) {
    Optional<RowImage> own = write.filter(it -> applying.own());
    RowImage ordered = row.image();
    OptionalLong newest = row.pending();
    row.unhold();

    if (newest.isEmpty()) {
      return Optional.of(ordered);
    }
    if (own.isPresent() && newest.getAsLong() <= applying.changes().maxSeq()) {
      row.settle();
      return Optional.of(ordered);
    }
    boolean untouched = target().isUntouched(row);
    Optional<RowImage> sent = own.map(it -> tx.row(it).image());
    if (untouched && sent.filter(ordered::sameContent).isPresent() && target().remembersSent(row)) {
      return Optional.empty();
    }
    Optional<RowImage> seen =
        sent.isEmpty()
            ? target().seen(row)
            : untouched
                ? sent.map(RowImage::content)
                : afterOwn(row, sent.get(), applying.changes());
    if (sent.isEmpty()) {
      if (seen.filter(RowImage::tombstone).isEmpty()) {
        backfill(row);
      }
      // A row that does not say what was done to it may be another one, which the local row
      // replaces.
      boolean unedited = write.filter(it -> it.edit().kind() == Edit.Kind.NONE).isPresent();
      seen =
          unedited && !ordered.edit().replaces() && row.stored().isPresent()
              ? Optional.of(ordered.keyOnly())
              : seen.map(row::backfilled);
    }
    target().deferrals().shadow(row, seen);
    return Optional.of(ordered);
  }

  /** A migration's values are only for the local row if both sides mean one row by the key. */
  private void backfill(ReplicaRow row) {
    if (!target().addedColumns(row.image()).isEmpty()
        && !row.image().edit().replaces()
        && !target().hasOtherRow(row)) {
      row.backfill();
    }
  }

  /** What a local row is based on that other nodes have written, too. */
  private Optional<RowImage> afterOwn(ReplicaRow row, RowImage sent, ChangeSet changes) {
    Optional<RowImage> seen = target().seen(row);
    boolean inserts =
        sent.edit().kind() == Edit.Kind.INSERT || sent.edit().kind() == Edit.Kind.UPSERT;
    boolean forgotten =
        !inserts
            && row.hidden().filter(it -> it.edit().replaces()).isEmpty()
            && window.unseenReplacer(sent.keyHash(), changes.shown(sent), self, changes.file())
                != null;
    if (forgotten || (seen.filter(RowImage::tombstone).isPresent() && !inserts)) {
      return seen;
    }
    return sent.edit().isPatch()
        ? seen.map(it -> RowPatches.apply(it, sent))
        : Optional.of(sent.content());
  }

  /** Has the next {@link #retry} write the shadowed rows whose keys are no longer pending. */
  void uncoverSettled(long position) {
    for (RowImage key : target().deferrals().shadowed()) {
      ReplicaRow row = tx.row(key);
      if (row.pending().isEmpty()) {
        target().deferrals().add(row, position);
      }
    }
  }

  /**
   * Call at the end of a transaction. Under a backlog, trying many keys after every few rows would
   * take quadratic time.
   */
  void retryIfDue(int appliedRows) {
    Deferrals deferrals = target().deferrals();
    long count = deferrals.count();
    if (deferrals.addApplied(appliedRows) >= ROWS_PER_RETRY * count
        || (count <= target().bound(FEW_DEFERRED) && appliedRows > 0)
        || !target().hasBacklog()) {
      deferrals.retried();
      retry(tx.state().position());
    }
  }

  /** Tries all deferred keys together, since they may only wait for each other. */
  void retry(long position) {
    write(deferred(), List.of(), position);
    if (target().hasPendingKeys()) {
      return;
    }
    // Nothing here is in their way, so the mirror has rejected them, too. The status shows that.
    for (RowImage ordered : deferred()) {
      ReplicaRow row = tx.row(ordered);
      if (!target().isAlteredHere(row) && !target().isIndexedHere(row)) {
        row.unhide();
        row.unskip();
        target().deferrals().remove(row);
        row.hold(window.originOf(ordered), Held.CONTESTED);
      }
    }
  }

  private List<RowImage> deferred() {
    return ordered(target().deferrals().keys());
  }

  /** The ordered rows under those of the keys that are deferred. */
  private List<RowImage> deferred(List<RowImage> keys) {
    return ordered(
        scratch().list(keys.stream().filter(it -> target().deferrals().contains(tx.row(it)))));
  }

  private List<RowImage> ordered(List<RowImage> deferredKeys) {
    List<RowImage> ordered = scratch().rows();
    for (RowImage key : deferredKeys) {
      ReplicaRow row = tx.row(key);
      row.unhold(); // a new constraint may have refused the former version
      row.hidden().ifPresentOrElse(ordered::add, () -> target().deferrals().remove(row));
    }
    return ordered;
  }

  void write(List<RowImage> deferred, List<RowImage> arrived, long position) {
    Map<Long, RowImage> newest = scratch().byKey(Iterables.concat(deferred, arrived));
    if (!newest.isEmpty()) {
      new FileFit(tx, window, self, position).write(newest.values());
    }
  }
}
