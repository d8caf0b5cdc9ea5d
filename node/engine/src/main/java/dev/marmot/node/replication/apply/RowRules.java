package dev.marmot.node.replication.apply;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.replication.apply.RowWrites.Step;
import dev.marmot.node.replication.apply.RowidRules.Placed;
import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.order.ProtocolRules.Rule;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ApplyTransaction.Parked;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * What an accepted change set does to the rows of this node (docs/internals/protocol.md#apply).
 * Works on the primitives of one apply transaction; confined to the applier thread.
 *
 * <p>The images of a change set are one consistent state, so they never collide with each other.
 * They are applied in three passes: first every image is compared with what it replaces, then the
 * rows that go or change their unique values make room, then the images are written. Otherwise two
 * rows that swap a unique value would displace each other.
 */
public final class RowRules {

  private final ApplyTransaction tx;
  private final WriterWindow window;
  private final int self;
  private final long file;
  private final ProtocolRules rules;
  private final KeptRowRules kept;
  private final InsertedKeys inserted;
  private final Resends resends;

  /** Newest row of this file's change log that the change sets of this transaction cover. */
  private long covered;

  private List<Conflict> removed = List.of();
  private boolean remembersWriters = true;

  public RowRules(
      ApplyTransaction tx, WriterWindow window, int self, long file, ProtocolRules rules) {
    this.tx = tx;
    this.window = window;
    this.self = self;
    this.file = file;
    this.rules = rules;
    this.kept = new KeptRowRules(tx, rules);
    this.inserted = new InsertedKeys(tx);
    this.resends = new Resends(tx, window, self);
  }

  /** Whether this very file has what the change set brings. */
  boolean isOwn(ChangeSet changes) {
    return changes.origin() == self && (changes.file() == file || !rules.keep(Rule.FILE_IDENTITY));
  }

  /**
   * Notes an own change set that changes no row, after its keys are settled.
   *
   * @param keepsAside whether rows may be hidden or skipped here
   */
  void echo(ChangeSet changes, long position, int slot, boolean keepsAside) {
    new MoveTargets(tx, inserted, rules, changes).closeEntered();
    inserted.add(changes);
    changes.rows().forEach(image -> tx.keyUsed(image, true));
    forgetSeenMoves(changes);
    if (keepsAside) {
      changes.rows().forEach(image -> forget(tx.row(image.keyOnly())));
    }
    addWriters(changes, changes.rows(), position, slot);
    tx.merging().ifPresent(target -> target.ownApplied(changes.maxSeq(), changes.newest().seq()));
  }

  /** An origin names the rows that moved up to its base as all do. */
  private void forgetSeenMoves(ChangeSet changes) {
    if (!changes.rows().isEmpty()) { // otherwise its base need not be durable
      tx.forgetMoves(changes.origin(), changes.base());
    }
  }

  /** What was kept away from the row is not what the order log has there any more. */
  private static void forget(ReplicaRow row) {
    row.unhide();
    if (row.pending().isEmpty()) {
      row.unskip();
    }
  }

  /** Whether the keys of further change sets enter the writer window. */
  void rememberWriters(boolean remember) {
    remembersWriters = remember;
  }

  /**
   * @param rows those that have an effect
   */
  private void addWriters(ChangeSet changes, List<RowImage> rows, long position, int slot) {
    for (int i = 0; i < rows.size(); i++) {
      if (!rows.get(i).edit().newKey().isEmpty()) {
        window.moves().add(rows.get(i), position, changes.file());
      }
    }
    for (WriterEntry writer :
        remembersWriters
            ? WriterWindow.entries(changes, rows, position, slot)
            : List.<WriterEntry>of()) {
      window.add(writer);
      tx.addWriters(writer);
    }
  }

  /**
   * Applies the rows of one accepted change set at its position.
   *
   * @return what was applied: some rows may have moved
   */
  @CanIgnoreReturnValue
  public Placed apply(ChangeSet captured, long position, int slot) {
    boolean own = isOwn(captured);
    covered = own ? captured.maxSeq() : covered;
    forgetSeenMoves(captured);
    Placed placed =
        new RowidRules(tx, window, rules, inserted).place(resends.withoutStale(captured, own));
    inserted.add(captured);
    new MoveRules(tx, window, rules).apply(placed.moved(), captured, own, position);
    ChangeSet changes = placed.changes();
    Applying applying = new Applying(changes, own, position);
    if (!placed.evicted().isEmpty()) {
      new Evictions(tx, window, rules, applying, covered).apply(placed.evicted());
    }
    if (!own) {
      tx.expect(changes.rows());
    }
    Collisions collisions = new Collisions(tx, window, rules, changes, own, position, self);
    MergeRules merging = MergeRules.of(tx, window, rules, applying, self);
    Pass pass = new Pass(applying, collisions, merging);
    Optional<UneditedRows> unedited =
        tx.merging()
            .filter(target -> !own && target.hasPendingKeys())
            .map(target -> new UneditedRows(tx, target, changes));
    changes.rows().forEach(image -> compare(image, pass));
    if (own) {
      tx.merging().ifPresent(target -> target.ownApplied(changes.maxSeq(), changes.newest().seq()));
    }
    removeOrphans(pass);
    addWriters(changes, pass.effective, position, slot);
    new RowWrites(tx, rules, kept, changes, collisions, merging == null ? null : merging.unique())
        .write(pass.steps, merging == null ? List.of() : merging.unknownClaims());
    unedited.ifPresent(UneditedRows::written);
    tx.forEachWaiting(changes.origin(), kept::retry);
    removed = collisions.removed();
    if (merging == null) {
      return placed;
    }
    removed.addAll(merging.finish(collisions.left()));
    return new Placed(changes.with(pass.ordered), placed.moved(), placed.evicted());
  }

  /** A change set on its way through the passes. */
  private static final class Pass {
    private final Applying applying;
    private final Collisions collisions;
    private final @Nullable MergeRules merging;
    private final List<Step> steps = new ArrayList<>();

    /** The rows as they were sent, without those that were dropped. */
    private final List<RowImage> effective = new ArrayList<>();

    /** The ordered rows under its keys, as far as they are known. */
    private final List<RowImage> ordered = new ArrayList<>();

    Pass(Applying applying, Collisions collisions, @Nullable MergeRules merging) {
      this.applying = applying;
      this.collisions = collisions;
      this.merging = merging;
    }
  }

  /** Finds out what an image makes of its row. */
  private void compare(RowImage image, Pass pass) {
    ChangeSet changes = pass.applying.changes();
    boolean own = pass.applying.own();
    if (!own) {
      tx.keepDropped(image, changes.origin(), pass.applying.position());
    }
    if (rules.keep(Rule.USED_KEYS_ARE_SKIPPED) || !image.tombstone()) {
      tx.keyUsed(image, own);
    }
    ReplicaRow row = tx.row(image);
    MergeRules merging = image.edit().kind() == Edit.Kind.NONE ? null : pass.merging;
    Patches.Resolved resolved = merging == null ? null : merging.resolve(row);
    if (merging == null && pass.merging != null) {
      pass.merging.unedited(row);
    }
    if (resolved == null || resolved.effect() != Patches.Effect.DROPPED) {
      pass.effective.add(image);
    }
    if (resolved == null || resolved.effect() == Patches.Effect.AS_SENT) {
      // What an older release resends is no write, so a resend of this node does not yield to it.
      boolean overrides = !own && (changes.resendsYield() || !image.resent());
      pass.ordered.add(image);
      pass.steps.add(
          step(
              overrides ? resends.override(row, covered, pass.collisions) : row,
              pass,
              merging == null || !merging.hidesConflict(image, row),
              true));
    } else if (resolved.row() != null) {
      pass.ordered.add(resolved.row().image());
      if (own || resolved.effect() == Patches.Effect.MERGED) {
        pass.steps.add(
            step(
                resolved.row(),
                pass,
                false,
                resolved.effect() == Patches.Effect.MERGED && image.edit().claims()));
      }
    }
  }

  private void removeOrphans(Pass pass) {
    ChangeSet changes = pass.applying.changes();
    Orphans orphans = new Orphans(tx, window, changes, pass.collisions, self);
    for (Step step : pass.steps) {
      RowImage image = step.row().image();
      if (Orphans.displaces(image)
          && window.isUnseen(changes, image, rules)
          && window.forgotten(changes, image).isEmpty()
          && tx.isReferenced(image)
          && rules.keep(Rule.ORPHANS_LEAVE)) {
        orphans.of(step.row(), step.own());
      } else if (image.edit().kind() == Edit.Kind.INSERT) {
        orphans.logPassing(step.row(), step.own());
      }
    }
  }

  /** The rows of the last change set that the circuit breaker counts. */
  List<Conflict> removed() {
    return removed;
  }

  /**
   * Rules 1 and 2: settles the key, and keeps a stored row that loses without having been seen.
   *
   * @param replaces false for a merged row, whose conflicts are logged by value
   */
  private Step step(ReplicaRow row, Pass pass, boolean replaces, boolean claims) {
    ChangeSet changes = pass.applying.changes();
    boolean own = pass.applying.own();
    Collisions collisions = pass.collisions;
    RowImage image = row.image();
    OptionalLong newest = row.pending();
    boolean wasPending = newest.isPresent();
    boolean pending = wasPending && !settles(changes, own, row, newest.getAsLong());
    window.repeated().ordered(image);
    if (replaces
        && window.isUnseen(changes, image, rules)
        && rules.keep(Rule.CONFLICTS_EVERYWHERE)) {
      RowImage loser = ordered(row, wasPending);
      if (loser != null && !loser.tombstone()) {
        reason(image, loser).ifPresent(why -> collisions.overwritten(image, loser, why));
      }
    }
    boolean unchanged = own && !pending && row.stored().filter(image::sameContent).isPresent();
    if (own && !pending) {
      row.unskip();
    }
    return new Step(row, pending, own, unchanged, claims);
  }

  /**
   * Why a row loses against an image whose writer had not seen it: if its own was new, these are
   * two different rows. A row that is only sent again, and is the same, takes nothing from anybody.
   */
  private static Optional<Reason> reason(RowImage winner, RowImage loser) {
    if (winner.tombstone()) {
      return Optional.of(Reason.DELETED);
    }
    if (winner.sameContent(loser)) {
      return winner.resent() ? Optional.empty() : Optional.of(Reason.EQUAL);
    }
    return Optional.of(winner.inserted() ? Reason.INSERTED_TWICE : Reason.OVERWRITTEN);
  }

  private boolean settles(ChangeSet changes, boolean own, ReplicaRow row, long newest) {
    boolean newer = newest > changes.maxSeq() && rules.keep(Rule.SETTLE_BY_MAX_SEQ);
    if (!own || newer) {
      return false;
    }
    row.settle();
    return true;
  }

  /**
   * What the order log has under the key, a tombstone or null for nothing. Null, too, when a local
   * row is on top of it and this node never saw it: the others know it, and tell.
   */
  private @Nullable RowImage ordered(ReplicaRow row, boolean pending) {
    Optional<RowImage> waits =
        row.parked().map(Parked::image).or(() -> row.held().map(Held::image));
    if (waits.isPresent()) {
      return waits.get();
    }
    return (pending
            ? row.hidden().or(() -> tx.merging().flatMap(target -> target.ordered(row)))
            : row.stored())
        .orElse(null);
  }

  /** After the last record of a transaction: parked images whose obstacle is gone are stored. */
  public void finish() {
    inserted.write();
    kept.rejudgeParked();
  }

  /** Tries a held image again; returns whether it is no longer held. */
  public boolean retry(Held held) {
    return kept.retry(held);
  }
}
