package dev.marmot.sqlite.machine;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.Placed;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.file.db.ValueBytes;
import dev.marmot.sqlite.file.scratch.Scratch;
import dev.marmot.sqlite.mirror.Applying;
import dev.marmot.sqlite.mirror.RowStates;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.List;

/**
 * What an accepted change set does to the rows of this node (docs/internals/protocol.md#apply).
 * Works on the primitives of one apply transaction; confined to the applier thread.
 *
 * <p>The mirror decides about the {@link DecidedRows}, and the {@link Follower} writes the file.
 */
public final class RowRules {

  private final ApplyTransaction tx;
  private final WriterWindow recent;
  private final int self;
  private final long file;
  private final ProtocolRules rules;
  private final KeptRowRules kept;
  private final InsertedKeys inserted;

  /** Newest row of this file's change log that the change sets of this transaction cover. */
  private long covered;

  private boolean remembersWriters = true;

  /** Rows since the last {@link #finish}. */
  private int applied;

  public RowRules(
      ApplyTransaction tx, WriterWindow window, int self, long file, ProtocolRules rules) {
    this.tx = tx;
    this.recent = window;
    this.self = self;
    this.file = file;
    this.rules = rules;
    this.kept = new KeptRowRules(tx);
    this.inserted = new InsertedKeys(tx);
  }

  /** Whether this very file has what the change set brings. */
  boolean isOwn(ChangeSet changes) {
    return changes.origin() == self && changes.file() == file;
  }

  /**
   * Notes an own change set that changes no row, after its keys are settled.
   *
   * @param keepsAside whether rows may be hidden or skipped here
   */
  void echo(ChangeSet changes, long position, int slot, boolean keepsAside) {
    if (keepsAside) {
      changes.rows().forEach(image -> forget(tx.row(image.keyOnly())));
    }
    addWriters(changes, changes.rows(), position, slot);
    noteEcho(changes);
  }

  /** The same while no row is hidden or skipped. */
  void echo(OwnPart part) {
    part.writers().forEach(this::addWriter);
    noteEcho(part.largest());
  }

  private void noteEcho(ChangeSet changes) {
    new MoveTargets(tx, inserted, rules, changes).closeEntered();
    inserted.add(changes);
    changes.rows().forEach(image -> tx.keyUsed(image, true));
    forgetSeenMoves(changes);
    tx.merging().ownApplied(changes.maxSeq());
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
    if (!remembersWriters) {
      return;
    }
    WriterWindow.entries(changes, withoutRepeatedDeletes(changes, rows), position, slot)
        .forEach(this::addWriter);
  }

  private void addWriter(WriterEntry writer) {
    recent.log().add(writer);
    tx.addWriters(writer);
  }

  /** A resent tombstone says nothing of its row, so in the window it would hide the delete. */
  private List<RowImage> withoutRepeatedDeletes(ChangeSet changes, List<RowImage> rows) {
    if (tx.hasOneWriter() || rows.stream().noneMatch(RowRules::isBareTombstone)) {
      return rows;
    }
    WriterWindow window = recent.seenBy(changes);
    return tx.merging()
        .scratch()
        .list(rows.stream().filter(row -> !isBareTombstone(row) || !isDeleted(window, row)));
  }

  static boolean isBareTombstone(RowImage row) {
    return row.tombstone() && row.edit().kind() == Edit.Kind.NONE;
  }

  private static boolean isDeleted(WriterWindow window, RowImage row) {
    WriterEntry last = window.lastWriter(row.keyHash());
    return last != null && last.sort() == WriterEntry.Sort.DELETED;
  }

  /**
   * Applies the rows of one accepted change set at its position.
   *
   * @return what was applied: some rows may have moved
   */
  @CanIgnoreReturnValue
  public Placed apply(ChangeSet captured, long position, int slot) {
    Placed placed = place(captured, position);
    applyPlaced(placed.changes(), position, slot);
    return placed;
  }

  /** Gives its rows the keys under which they belong, and moves those that are in their way. */
  Placed place(ChangeSet captured, long position) {
    WriterWindow window = recent.seenBy(captured);
    boolean own = isOwn(captured);
    covered = own ? captured.maxSeq() : covered;
    tx.merging().capturedAt(captured.capturedMillis());
    new Phases(tx, window).advance(captured);
    forgetSeenMoves(captured);
    Resends resends = new Resends(tx, window, self, covered);
    Placed placed =
        new RowidRules(tx, window, rules, inserted).place(resends.withoutStale(captured, own));
    inserted.add(captured);
    new MoveRules(tx, window, rules).apply(placed.moved(), captured, own, position);
    if (!placed.evicted().isEmpty()) {
      new Evictions(tx, window, rules, new Applying(placed.changes(), own, position), covered)
          .apply(placed.evicted());
    }
    return placed;
  }

  /** Writes the rows of one or several change sets that were {@linkplain #place placed}. */
  void applyPlaced(ChangeSet changes, long position, int slot) {
    WriterWindow window = recent.seenBy(changes);
    boolean own = isOwn(changes);
    Applying applying = new Applying(changes, own, position);
    Resends resends = new Resends(tx, window, self, covered);
    Scratch scratch = tx.merging().scratch();

    if (!own) {
      tx.expect(changes.rows());
    }
    List<RowImage> undecided = scratch.list();
    DecidedRows decided = new DecidedRows(tx, window, applying);
    BlobWrites blobs = new BlobWrites(tx, recent, applying);
    for (RowImage row : changes.rows()) {
      noteKey(row, applying);
      findValues(row);
      blobs.keep(row);
      if (!decided.add(row)) {
        undecided.add(row);
      }
    }
    if (own) {
      tx.merging().ownApplied(changes.maxSeq());
    }

    decided.decide(rules, resends, slot);
    List<RowImage> effective = decided.effective(undecided);
    RowStates states = new RowStates(tx, window, rules, applying);
    resends.logRepaired(effective, states);
    scratch
        .pages(undecided)
        .forEach(page -> new Follower(tx, window, self).take(page, states, resends));
    addWriters(changes, effective, position, slot);
    decided.writers(slot).forEach(this::addWriter);

    decided.follow(self);
    if (own && changes.rows().stream().anyMatch(RowImage::isTransient)) {
      // Keys that the capture has left out are settled, too.
      tx.settleUpTo(changes.maxSeq());
      new Follower(tx, window, self).uncoverSettled(position);
    }
    tx.forEachWaiting(changes.origin(), kept::retry);
    applied += changes.rows().size();
    scratch.close();
  }

  /** A large value travels only when it changes, so the file or the mirror must have the others. */
  private void findValues(RowImage image) {
    if (!ValueBytes.exist(image) && !tx.row(image).findsValues() && tx.merging().usesMirror()) {
      var unused = tx.merging().mirrored(tx.row(image));
    }
  }

  private void noteKey(RowImage image, Applying applying) {
    if (!applying.own()) {
      tx.keepDropped(image, applying.changes().origin(), applying.position());
    }
    if (rules.keep(Rule.USED_KEYS_ARE_SKIPPED) || !image.tombstone()) {
      tx.keyUsed(image, applying.own());
    }
  }

  /** Call after the rows of a schema change: ordered rows may violate its constraints. */
  void enforceSchema(ChangeSet changes, long position, int slot) {
    Applying applying = new Applying(changes, false, position);
    DecidedRows decided = new DecidedRows(tx, recent.seenBy(changes), applying);
    decided.correct();
    decided.writers(slot).forEach(this::addWriter);
    decided.follow(self);
  }

  /** After the last record of a transaction: deferred rows whose obstacle is gone are stored. */
  public void finish() {
    inserted.write();

    if (tx.merging().deferrals().mayExist()) {
      new Follower(tx, recent, self).retryIfDue(applied);
    }
    applied = 0;
  }

  /** Tries a held image again; returns whether it is no longer held. */
  public boolean retry(Held held) {
    return kept.retry(held);
  }
}
