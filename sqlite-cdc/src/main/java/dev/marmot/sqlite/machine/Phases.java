package dev.marmot.sqlite.machine;

import dev.marmot.proto.v1.MirrorSeed;
import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.Optional;

/** Moves the {@link MergePhase} with the order log. Confined to one apply transaction. */
record Phases(ApplyTransaction tx, WriterWindow window) {
  private Optional<MergeTarget> mirrored() {
    return Optional.of(tx.merging()).filter(MergeTarget::usesMirror);
  }

  /** Whether a primary has sent it after all its writes from before its term were settled. */
  static boolean endsMerging(MergePhase phase, ChangeSet changes, WriterWindow window) {
    return phase.outlastsTerm()
        && changes.base() >= phase.termSince()
        && !changes.hasEdits()
        && !window.isContended(changes);
  }

  /** Call before the rows of each change set. */
  void advance(ChangeSet changes) {
    MergeTarget target = mirrored().orElse(null);
    if (target == null) {
      return;
    }
    MergePhase phase = target.phase();
    if (endsMerging(phase, changes, window)) {
      reset(target);
    } else if (!phase.isDecided()) {
      target.changePhase(new MergePhase(window.afterLastRow(), phase.termSince()));
    }
  }

  void beginTerm(WriterTerm term, long position) {
    Optional<MergeTarget> before = mirrored();
    tx.writerTerm(term);
    before.ifPresent(
        target -> {
          if (term.hasOneWriter() && window.afterLastRow() == 0) {
            reset(target); // nothing can be concurrent with the primary's writes
          } else {
            MergePhase phase = target.phase();
            long since = term.hasOneWriter() ? position : -1;
            target.changePhase(new MergePhase(phase.decidedSince(), since, phase.awaitsSeed()));
          }
        });
  }

  /** Whether the seed counts; ask before its record is applied. */
  boolean accepts(MirrorSeed seed) {
    return mirrored().filter(it -> it.phase().acceptsSeed(seed.getAfter())).isPresent();
  }

  /** All mirrors descend from the seeded one, whose history begins here. */
  void seed(long position) {
    mirrored()
        .ifPresent(
            target -> {
              target.decisions().forgetHistory();
              target.changePhase(new MergePhase(position, target.phase().termSince()));
            });
  }

  private static void reset(MergeTarget target) {
    target.decisions().forgetHistory();
    target.changePhase(MergePhase.NONE);
  }
}
