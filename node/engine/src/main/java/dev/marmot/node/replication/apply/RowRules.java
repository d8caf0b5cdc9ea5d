package dev.marmot.node.replication.apply;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.replication.apply.RowidRules.Placed;
import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.order.ProtocolRules.Rule;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ApplyTransaction.Parked;
import dev.marmot.sqlite.ApplyTransaction.WriteResult;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowRefusedException;
import java.util.ArrayList;
import java.util.Comparator;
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
    inserted.add(changes);
    changes.rows().forEach(image -> tx.keyUsed(image, true));
    forgetSeenMoves(changes);
    if (keepsAside) {
      changes.rows().forEach(image -> forget(tx.row(image)));
    }
    addWriters(changes, position, slot);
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

  private void addWriters(ChangeSet changes, long position, int slot) {
    if (!remembersWriters) {
      return;
    }
    long[] hashes = changes.rows().stream().mapToLong(RowImage::keyHash).toArray();
    WriterEntry writer = new WriterEntry(position, slot, changes.origin(), changes.file(), hashes);
    window.add(writer);
    tx.addWriters(writer);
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
        new RowidRules(tx, window, rules, inserted).place(withoutStaleResends(captured, own));
    inserted.add(captured);
    new MoveRules(tx, window, rules).apply(placed.moved(), captured, own, position);
    ChangeSet changes = placed.changes();
    if (!own) {
      tx.expect(changes.rows());
    }
    Collisions collisions = new Collisions(tx, window, rules, changes, own, position);
    List<Step> steps = new ArrayList<>(changes.rows().size());
    for (RowImage image : changes.rows()) {
      if (!own) {
        tx.keepDropped(image, changes.origin(), position);
      }
      if (rules.keep(Rule.USED_KEYS_ARE_SKIPPED) || !image.tombstone()) {
        tx.keyUsed(image, own);
      }
      ReplicaRow row = tx.row(image);
      // What an older release resends is no write, so a resend of this node does not yield to it.
      boolean overrides = !own && (changes.resendsYield() || !image.resent());
      steps.add(compare(changes, own, overrides ? overResend(row, collisions) : row, collisions));
    }
    Orphans orphans = new Orphans(window, changes, collisions, self);
    for (Step step : steps) {
      RowImage image = step.row().image();
      if (Orphans.displaces(image)
          && window.isUnseen(changes, image, rules)
          && window.forgotten(changes, image).isEmpty()
          && tx.isReferenced(image)
          && rules.keep(Rule.ORPHANS_LEAVE)) {
        orphans.of(step.row(), own);
      }
    }
    addWriters(changes, position, slot);
    List<Step> left = new ArrayList<>(steps.size());
    for (Step step : steps) {
      try {
        makeRoom(step);
        left.add(step);
      } catch (RowRefusedException e) {
        refused(step, changes.origin(), e);
      }
    }
    left.sort(Comparator.comparing(step -> step.row().isWrittenLast()));
    tx.writeAhead(left.stream().filter(Step::isPlainWrite).map(Step::row).toList());
    for (Step step : left) {
      try {
        write(changes, present(step, collisions), collisions);
      } catch (RowRefusedException e) {
        refused(step, changes.origin(), e);
      }
    }
    tx.forEachWaiting(changes.origin(), kept::retry);
    removed = collisions.removed();
    return placed;
  }

  /** The rows that the last change set has displaced or rejected. */
  List<Conflict> removed() {
    return removed;
  }

  /**
   * A row that is only resent has no effect where another node wrote it meanwhile. Its origin sends
   * the present row instead, for nodes of a release without this rule.
   */
  private ChangeSet withoutStaleResends(ChangeSet changes, boolean own) {
    if (!changes.resendsYield() || !window.hasUnseen(changes)) {
      return changes;
    }
    List<RowImage> fresh = new ArrayList<>();
    for (RowImage image : changes.rows()) {
      WriterEntry writer =
          image.resent() && !image.over() ? window.lastWriter(image.keyHash()) : null;
      if (writer == null
          || writer.position() <= changes.base()
          || (writer.origin() == changes.origin() && writer.file() == changes.file())) {
        fresh.add(image);
      } else if (own) {
        tx.row(image).resend();
      }
    }
    return changes.with(fresh);
  }

  /** The local row may hold a write that no trigger saw, so it is kept in the conflict log. */
  private ReplicaRow overResend(ReplicaRow row, Collisions collisions) {
    Optional<ReplicaRow> winner = row.overrideResend(covered);
    winner.ifPresent(
        now ->
            now.stored()
                .filter(local -> !local.sameContent(now.image()))
                .ifPresent(
                    local ->
                        collisions.lost(
                            local,
                            self,
                            now.image().tombstone() ? Reason.DELETED : Reason.OVERWRITTEN)));
    return winner.orElse(row);
  }

  /** Where SQLite refuses an image, it is held, unless a local row stands in its place anyway. */
  private static void refused(Step step, int origin, RowRefusedException refusal) {
    if (!step.pending() && !step.unchanged()) {
      step.row().hold(origin, refusal.reason());
    }
  }

  /** Rules 1 and 2: settles the key, and keeps a stored row that loses without having been seen. */
  private Step compare(ChangeSet changes, boolean own, ReplicaRow row, Collisions collisions) {
    RowImage image = row.image();
    OptionalLong newest = row.pending();
    boolean wasPending = newest.isPresent();
    boolean pending = wasPending && !settles(changes, own, row, newest.getAsLong());
    window.repeated().ordered(image);
    if (window.isUnseen(changes, image, rules) && rules.keep(Rule.CONFLICTS_EVERYWHERE)) {
      RowImage loser = ordered(row, wasPending);
      if (loser != null && !loser.tombstone()) {
        reason(image, loser).ifPresent(why -> collisions.overwritten(image, loser, why));
      }
    }
    boolean unchanged = own && !pending && row.stored().filter(image::sameContent).isPresent();
    if (own && !pending) {
      row.unskip();
    }
    return new Step(row, pending, own, unchanged);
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
  private static @Nullable RowImage ordered(ReplicaRow row, boolean pending) {
    Optional<RowImage> waits =
        row.parked().map(Parked::image).or(() -> row.held().map(Held::image));
    if (waits.isPresent()) {
      return waits.get();
    }
    return (pending ? row.hidden() : row.stored()).orElse(null);
  }

  private void makeRoom(Step step) {
    ReplicaRow row = step.row();
    // A newer image of the key is here: the older one is not in the way, nor waited for.
    row.unpark();
    row.unhold();
    if (step.pending()) {
      kept.hide(row);
    } else {
      row.unhide();
    }
    if (step.pending() || step.unchanged()) {
      return;
    }
    if (row.image().tombstone()) {
      row.delete();
    } else if (row.hasUniqueIndexes() && rules.keep(Rule.MAKE_ROOM_FIRST)) {
      row.vacate();
    }
  }

  /**
   * Images of one change set can collide when its origin did not know a UNIQUE index yet. Then the
   * last one stays, everywhere, so one that was stored here may have to be written after all.
   */
  private static Step present(Step step, Collisions collisions) {
    return step.unchanged() && collisions.anyDisplaced() && step.row().stored().isEmpty()
        ? new Step(step.row(), step.pending(), step.own(), false)
        : step;
  }

  /** Rules 3 and 4: displaces colliders, then writes, parks or keeps the image away. */
  private void write(ChangeSet changes, Step step, Collisions collisions) {
    ReplicaRow row = step.row();
    boolean tombstone = row.image().tombstone();
    if (step.pending() && !step.own()) {
      row.skip();
      row.backfill();
    }
    boolean displaces = !tombstone && (!step.pending() || rules.keep(Rule.SKIPPED_DISPLACES));
    Collisions.Outcome outcome =
        displaces ? collisions.resolve(row, step.unchanged()) : Collisions.Outcome.FREE;
    if (step.pending() || tombstone || step.unchanged()) {
      return;
    }
    if (outcome == Collisions.Outcome.REJECTED) {
      collisions.reject(row);
    } else if (outcome == Collisions.Outcome.BLOCKED
        || (!step.own() && KeptRowRules.awaitsParent(row, rules))) {
      row.delete();
      row.park(changes.origin());
    } else {
      store(row, changes.origin());
      if (!step.own() && row.isConvertedAhead()) {
        row.resend();
      }
    }
  }

  /** Writes the image of a row; holds it where SQLite refuses it. */
  static void store(ReplicaRow row, int origin) {
    if (row.write() instanceof WriteResult.Refused refused) {
      row.hold(origin, refused.reason());
    }
  }

  /**
   * One row on its way through the passes.
   *
   * @param unchanged an own image that equals the stored row: nothing to write
   */
  private record Step(ReplicaRow row, boolean pending, boolean own, boolean unchanged) {
    /** Whether it is written in any case, and displaces nothing. */
    boolean isPlainWrite() {
      return !(pending
          || unchanged
          || row.image().tombstone()
          || row.hasUniqueIndexes()
          || row.awaitsParent());
    }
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
