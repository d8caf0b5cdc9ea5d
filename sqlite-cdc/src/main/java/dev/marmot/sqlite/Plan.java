package dev.marmot.sqlite;

import dev.marmot.proto.v1.Fence;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Consecutive entries of the order log, judged and with their rows at hand, to be applied in one
 * transaction. Immutable.
 *
 * @param entries at least one
 */
public record Plan(List<Entry> entries) {
  public Plan {
    entries = List.copyOf(entries);
  }

  /** The last planned entry; its place is the position after the transaction. */
  public Entry last() {
    return entries.get(entries.size() - 1);
  }

  /** What the entries do, in order. */
  public Stream<Action> actions() {
    return entries.stream().flatMap(entry -> entry.actions().stream());
  }

  /** Rows of all its change sets. */
  public int rows() {
    return entries.stream().mapToInt(Entry::rows).sum();
  }

  /**
   * Whether it has something to do that is always alone: a fence, a term, or a change of the
   * schema.
   */
  public boolean standsAlone() {
    return actions().anyMatch(Action::standsAlone);
  }

  /** One entry of the order log; entries without effect are listed too, for their index. */
  public record Entry(long index, long term, List<Action> actions) {
    public Entry {
      actions = List.copyOf(actions);
    }

    public int rows() {
      return actions.stream().mapToInt(Action::rows).sum();
    }
  }

  /** What an item of an entry does. Items that are refused do nothing and are not listed. */
  public sealed interface Action {
    /** How many rows it has. */
    public default int rows() {
      return this instanceof Apply apply ? apply.changes().rows().size() : 0;
    }

    /** Its change set, or the summary of its parts; empty if it writes no rows. */
    default Optional<ChangeSet> written() {
      if (this instanceof ApplyParts large) {
        return Optional.of(large.summary());
      }
      return this instanceof Apply apply ? Optional.of(apply.changes()) : Optional.empty();
    }

    /** Whether no other entry is applied in the same transaction. */
    public default boolean standsAlone() {
      return this instanceof Fire
          || this instanceof BeginTerm
          || this instanceof ApplyParts
          || (this instanceof Apply apply
              && !(apply.changes().schema().isEmpty() && apply.changes().checksums().isEmpty()));
    }

    /** Applies a change set. */
    record Apply(ChangeSet changes) implements Action {}

    /**
     * Applies a large transaction.
     *
     * @param summary its first part without rows, but with the schema changes and checksums of all
     * @param parts each is read from the logs when it is asked for
     * @param plain all are of one capture, and no row is marked over or has got another key
     */
    record ApplyParts(ChangeSet summary, List<Supplier<ChangeSet>> parts, boolean plain)
        implements Action {
      public ApplyParts {
        parts = List.copyOf(parts);
      }
    }

    /** Fires a fence, which is a change set without rows. */
    record Fire(ChangeSet changes, Fence fence) implements Action {}

    /** Changes which nodes may write. */
    record BeginTerm(WriterTerm term) implements Action {}

    /** Raises the lowest live epoch of an origin. */
    record OpenEpoch(int origin, long epoch) implements Action {}
  }
}
