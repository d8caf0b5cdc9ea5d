package dev.marmot.node.replication.origin;

import dev.marmot.node.replication.order.Outlines;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;

/**
 * The change sets of this node that are not decided yet, oldest first. Confined to the origin's
 * thread.
 */
final class Flight {
  /** The records of so many parts fit an entry of the order log. */
  static final int MOST_PARTS = 4_000;

  /** Each step of the origin looks at all of them. */
  private static final int MOST_AHEAD = 256;

  private final OriginOptions options;
  private final ProtocolRules rules;
  private final Outlines outlines;
  private final Deque<InFlight> sets = new ArrayDeque<>();

  /** Of the newest large transaction, until its entry is applied here. */
  private final List<InFlight> parts = new ArrayList<>();

  Flight(OriginOptions options, ProtocolRules rules, Outlines outlines) {
    this.options = options;
    this.rules = rules;
    this.outlines = outlines;
  }

  Collection<InFlight> all() {
    return sets;
  }

  void add(InFlight next) {
    if (next.joinsNext() && !awaitsParts()) {
      parts.clear();
    }
    if (next.joinsNext() || awaitsParts()) {
      parts.add(next);
    }
    sets.add(next);
    if (parts.size() == MOST_PARTS) {
      endParts();
    }
  }

  /** Whether the newest change set is a part of a large transaction that goes on. */
  boolean awaitsParts() {
    return !parts.isEmpty() && parts.get(parts.size() - 1).joinsNext();
  }

  /** The parts so far are all that their entry gets. */
  void endParts() {
    if (awaitsParts()) {
      parts.get(parts.size() - 1).endEntry();
    }
  }

  /** Rows of the large transaction that is on its way; 0 if there is none. */
  long partRows() {
    return parts.stream().mapToLong(InFlight::rows).sum();
  }

  /**
   * Whether another change set may be captured. Its rows would count as concurrent with everything
   * if the writer window forgot its base, so the rows that are not applied here are bounded.
   */
  boolean hasRoom() {
    parts.forEach(InFlight::dropCommittedChunks);
    if (sets.stream().mapToLong(InFlight::bytes).sum() >= options.windowBytes()) {
      return false;
    }
    if (!parts.isEmpty()) {
      return awaitsParts() || !rules.keep(Rule.CAPTURE_AFTER_PARTS);
    }
    long rows = sets.stream().mapToLong(InFlight::rows).sum();
    return underWay() < options.window()
        && sets.size() < MOST_AHEAD
        && (sets.size() < options.window()
            || rows <= (options.window() - 1L) * options.limits().rows());
  }

  /** The change sets that later ones wait for. */
  long underWay() {
    return sets.stream()
        .filter(f -> !(options.sendsAhead() && f.recordAttempt().isCommitted()))
        .count();
  }

  /** Drops those that are decided. */
  void land(Predicate<InFlight> over) {
    for (InFlight f : sets) {
      if (over.test(f)) {
        outlines.remove(f.id());
      }
    }
    sets.removeIf(over);
    parts.removeIf(over);
  }
}
