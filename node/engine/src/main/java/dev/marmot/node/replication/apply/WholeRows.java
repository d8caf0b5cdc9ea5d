package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.apply.Resolver.Effect;
import dev.marmot.node.replication.apply.Resolver.Resolution;
import dev.marmot.node.replication.apply.RowWrites.Step;
import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.order.ProtocolRules.Rule;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * The rows of one change set that no mirror decides: the last writer's row wins
 * (docs/internals/protocol.md#apply). Confined to that change set.
 *
 * <p>They are one consistent state, so they never collide with each other. First every image is
 * compared with what it replaces, then the rows that go or change their unique values make room,
 * and then the images are written. Otherwise two rows that swap a value would displace each other.
 */
final class WholeRows {
  private final ApplyTransaction tx;
  private final WriterWindow window;
  private final ProtocolRules rules;
  private final Applying applying;
  private final Resends resends;
  private final Collisions collisions;
  private final RowStates states;
  private final Resolver resolver;
  private final List<Step> steps = new ArrayList<>();
  private final List<RowImage> effective = new ArrayList<>();
  private final List<RowImage> ordered = new ArrayList<>();

  WholeRows(
      ApplyTransaction tx,
      WriterWindow window,
      ProtocolRules rules,
      Applying applying,
      Resends resends) {
    this.tx = tx;
    this.window = window;
    this.rules = rules;
    this.applying = applying;
    this.resends = resends;
    this.collisions = new Collisions(tx, window, rules, applying, resends.self());
    this.states = new RowStates(tx, window, rules, applying);
    this.resolver =
        new Resolver(
            applying.changes().origin(),
            applying.position(),
            rule -> tx.merging().orElseThrow().keeps(rule));
  }

  /** Finds out what an image makes of its row, and logs what loses. */
  void resolve(RowImage image) {
    ReplicaRow found = tx.row(image);
    RowState.Race race = states.race(image, found);
    ReplicaRow row = resends.override(found, race, applying);
    RowState key = states.of(row, race);
    Resolution one = resolver.resolve(row.image(), key, states.checks(row, key));
    Effect effect = one.effect();
    if (effect != Effect.DROPPED) {
      effective.add(image);
    }
    RowImage result = one.result();
    if (result != null) {
      ordered.add(effect == Effect.AS_SENT ? image : result);
      if (applying.own() || effect != Effect.DROPPED) {
        steps.add(step(effect == Effect.AS_SENT ? row : tx.row(result), one.claims()));
      }
    } else if (applying.own() || effect != Effect.DROPPED) {
      sendWhole(row);
    }
    for (int i = 0; i < one.losses().size(); i++) {
      Conflict entry = one.losses().get(i);
      if (effect != Effect.AS_SENT) {
        tx.conflict(entry);
      } else if (entry.reason() != Reason.EQUAL
          || !window.repeated().repeats(applying.changes(), one.sent(), applying.position())) {
        tx.conflict(entry.onlyIfWrittenIn(window.forgotten(applying.changes(), one.sent())));
      }
    }
  }

  /**
   * A patch was captured while its table merged, or without a mirror, and this node lacks the row
   * that it changes. The key stays pending, so a whole row follows and makes that known again.
   */
  private void sendWhole(ReplicaRow row) {
    MergeTarget target = tx.merging().orElseThrow();
    if (!target.isCopy()) {
      row.unhide();
      row.skip();
      if (applying.own()) {
        target.send(row);
      }
    }
  }

  /** Settles the key unless it has newer writes. */
  private Step step(ReplicaRow row, boolean claims) {
    boolean own = applying.own();
    OptionalLong newest = row.pending();
    boolean pending =
        newest.isPresent()
            && (!own
                || (newest.getAsLong() > applying.changes().maxSeq()
                    && rules.keep(Rule.SETTLE_BY_MAX_SEQ)));
    if (newest.isPresent() && !pending) {
      row.settle();
    }
    window.repeated().ordered(row.image());
    boolean unchanged =
        own && !pending && row.stored().filter(row.image()::sameContent).isPresent();
    if (!pending && (own || isDeferred(row))) {
      row.unskip();
    }
    return new Step(row, pending, own, unchanged, claims);
  }

  /** Only since its table has merged. */
  private boolean isDeferred(ReplicaRow row) {
    return tx.merging().isPresent() && tx.merging().get().deferrals().contains(row);
  }

  /** Call after all rows are resolved, and before they enter the writer window. */
  void removeOrphans() {
    ChangeSet changes = applying.changes();
    Orphans orphans = new Orphans(tx, window, changes, collisions, resends.self());
    for (Step step : steps) {
      RowImage image = step.row().image();
      if (Orphans.displaces(image)
          && window.isUnseen(changes, image, rules)
          && window.forgotten(changes, image).isEmpty()
          && tx.isReferenced(image)
          && rules.keep(Rule.ORPHANS_LEAVE)) {
        orphans.of(step.row(), step.own());
      }
    }
  }

  void write() {
    if (!steps.isEmpty()) {
      new RowWrites(tx, rules, applying.changes(), collisions).write(steps);
    }
  }

  /** The rows as they were sent, without those that were dropped. */
  List<RowImage> effective() {
    return effective;
  }

  /** The ordered rows under their keys, as far as they are known. */
  List<RowImage> ordered() {
    return ordered;
  }
}
