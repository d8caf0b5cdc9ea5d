package dev.marmot.sqlite;

import dev.marmot.proto.v1.KeyState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * One apply transaction: rows, position and all bookkeeping become visible together or not at all.
 * Confined to the applier thread. The methods, and those of {@link ReplicaRow}, are the primitives
 * of docs/internals/protocol.md#apply; which of them to call, and in which order, is the protocol's
 * decision.
 */
public interface ApplyTransaction extends AutoCloseable {
  /** The row that the image is for, by this node's schema. */
  ReplicaRow row(RowImage image);

  /**
   * These rows are about to be {@linkplain ReplicaRow#write written}, whatever becomes of the
   * others. A store may write some of them now, together.
   */
  default void writeAhead(List<ReplicaRow> rows) {}

  /** Empty for a store that cannot merge, in whose order log no row says what was done to it. */
  default Optional<MergeTarget> merging() {
    return Optional.empty();
  }

  /** The image under another key, where that is one integer. */
  RowImage under(RowImage image, long key);

  /**
   * Adds an image to the conflict log if a schema change has taken its table, or a column in which
   * it has a value: what it says there is nowhere any more.
   */
  default void keepDropped(RowImage image, int origin, long position) {}

  /** Where the image holds keys of other rows that may get others. */
  List<KeyReference> references(RowImage image);

  /** Where a row went that this origin inserted under a key. */
  Optional<RowMove> moveOf(int origin, String table, long key);

  /** Whether rows of this origin may have moved that it does not know of yet. */
  boolean remembersMoves(int origin);

  /** Remembers that a row moved, until {@link #forgetMoves}. */
  void move(RowMove move);

  /** The origin has seen which rows moved up to a position. */
  void forgetMoves(int origin, long position);

  /**
   * Rows that are pending here, and hold the key of a row of this node that moves, follow it;
   * before that one does.
   */
  void followReferences(List<RowMove> moves);

  /**
   * The pending rows whose own keys hold one of the old keys, each to be {@linkplain
   * ReplicaRow#rekey given} its new key.
   *
   * @param covered newest row of the change log that the ordered change set covers
   */
  default List<NewKey> followKeys(List<RowMove> moves, long covered) {
    return List.of();
  }

  /** The stored rows, not pending, that hold one of the old keys by a declared foreign key. */
  default List<ReplicaRow> referencing(List<RowMove> moves) {
    throw new UnsupportedOperationException("cannot evict a row: this store has no key blocks");
  }

  /** All that is {@linkplain ReplicaRow#hide shadowed} by pending rows. */
  default List<RowImage> shadowed() {
    throw new UnsupportedOperationException("cannot evict a row: this store has no key blocks");
  }

  /** A pending row under its present key and its new one, without values. */
  record NewKey(RowImage from, RowImage to) {}

  /** The image under a key that differs in references. */
  default RowImage under(RowImage image, List<SqliteValue> key) {
    throw new UnsupportedOperationException(
        "cannot change a key: this store has no references in keys");
  }

  /** The key of this image is used, by this file or another, so SQLite must not choose it again. */
  default void keyUsed(RowImage image, boolean own) {}

  /** Held images that came before this one, at most so many, the newest first. */
  List<Held> heldBefore(long id, int limit);

  /**
   * Visits the rows that {@linkplain Held#waiting wait} for this origin or are {@linkplain
   * Held#CONTESTED contested}, newest first.
   */
  default void forEachWaiting(int origin, Consumer<Held> visitor) {}

  /** Adds to the conflict log, unless it is there. */
  void conflict(Conflict conflict);

  /** The same for another node's entry. Of two winners, all nodes keep the higher. */
  default void learn(Conflict conflict) {
    conflict(conflict);
  }

  /**
   * No key is pending any more whose newest change log row is not behind this one, unless its row
   * is too large to be sent.
   */
  void settleUpTo(long maxSeq);

  /** Deletes change log rows up to this one; the newest row of the log is always kept. */
  void trimChangeLog(long maxSeq);

  void last(int origin, LastApplied last);

  void minEpoch(int origin, long epoch);

  /** A term begins. */
  default void writerTerm(WriterTerm term) {
    throw new UnsupportedOperationException("cannot begin a term: this store keeps none");
  }

  /**
   * Takes over what a single writer's file has besides its rows.
   *
   * @param own whether that is this file
   */
  default void keyState(KeyState keys, boolean own) {}

  /** Replaces the cluster's settings, unless the text is of an outdated version. */
  default void changeSettings(String text) {
    throw new UnsupportedOperationException("cannot change the settings: this store keeps none");
  }

  /** Whether only the primary writes, as far as this transaction has come. */
  default boolean hasOneWriter() {
    return false;
  }

  /** The state that a commit would leave now. */
  default ReplicaState state() {
    throw new UnsupportedOperationException("cannot read the state: this store keeps no terms");
  }

  /**
   * Cancels the unchanged rows that this node has logged as the primary, to send their rowids.
   *
   * @return whether there were any
   */
  default boolean cancelRowidResend() {
    return false;
  }

  /** Whether rows or schema changes of this file are not in the order log yet. */
  default boolean hasUnsent() {
    throw new UnsupportedOperationException(
        "cannot look for unsent commits: this store keeps no terms");
  }

  /** These rows of another node are about to be written; a store may prepare for many. */
  default void expect(List<RowImage> rows) {}

  void addWriters(WriterEntry entry);

  /** Forgets writer entries below this position. */
  void windowStart(long position);

  /**
   * Forgets all writer entries, also those that a store keeps beyond the window for lagging nodes.
   */
  default void forgetWriters() {}

  void position(long term, long index);

  /** {@link System#nanoTime} of when the write lock was taken; waiting for it came before. */
  long lockedNanos();

  /** The same of when the commit had given it back; now until then. */
  long freedNanos();

  /** Commits. The transaction is over. */
  void commit();

  /** Rolls back unless committed. */
  @Override
  void close();

  /**
   * An image that this node cannot store, and the node that wrote it.
   *
   * @param id larger for those that came later
   */
  record Held(long id, RowImage image, int origin, String reason) {
    /**
     * Reason of a row that violates a constraint only until {@code origin} has sent the rest of its
     * transaction (docs/internals/schema.md#rows-that-violate-a-constraint).
     */
    public static final String WAITING = "it waits for the remaining rows of a transaction";

    /** Reason of a row that is tried again after each change set. */
    public static final String CONTESTED = "another row here has the same value in a UNIQUE column";

    public boolean contested() {
      return reason.equals(CONTESTED);
    }

    /** Whether the row waits for further rows of {@code origin}. */
    public boolean waiting() {
      return reason.equals(WAITING);
    }
  }

  /** What became of a write. */
  sealed interface WriteResult {
    /** The row is stored. */
    enum Stored implements WriteResult {
      STORED
    }

    /** The row is not stored, the transaction goes on. */
    record Refused(String reason) implements WriteResult {}
  }
}
