package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.Snapshot;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * Keeps the application's file from applying what its mirror has yet to decide, or could not repeat
 * (docs/internals/merging.md#the-mirror). Belongs to the applier thread, except for the methods
 * that say otherwise.
 */
public interface MirrorGate {
  /** For a file without a mirror. */
  MirrorGate NONE = new MirrorGate() {};

  /**
   * Why a file that needs a mirror cannot use one. Immutable.
   *
   * @param lost whether the node has no mirror that could become usable
   * @param snapshot the earliest position of a snapshot that would end the lack; empty if the node
   *     waits for something else
   * @param author the only node whose file may seed one, because a migration has given another
   *     result in the mirror; 0 for any
   */
  record Lack(String why, boolean lost, OptionalLong snapshot, int author) {
    /** Whether the node may seed a mirror if no other member has one. */
    public boolean allowsSeed() {
      return lost && snapshot.isPresent();
    }
  }

  /** Makes a mirror if the file needs one, and can supply it. Call between transactions. */
  default void prepare() {}

  /** Present while the file may apply no rows. Thread-safe. */
  default Optional<Lack> lack() {
    return Optional.empty();
  }

  /** Why the node can make no snapshot; empty if it can. Thread-safe. */
  default Optional<String> refusal() {
    return Optional.empty();
  }

  /** Brings the mirror to a position; false if the file has to wait for that. */
  default boolean reaches(long position) {
    return true;
  }

  /** The same for entries with so many rows that need no decision, so the file may go first. */
  default boolean canFollow(long position, int rows) {
    return reaches(position);
  }

  /**
   * A log is about to drop entries up to a position. False while the mirror needs them.
   * Thread-safe.
   */
  default boolean allowsSkip(long position) {
    return true;
  }

  /** The file begins a long transaction, during which the mirror can apply the next entries. */
  default void runAhead() {}

  /**
   * Whether a seed may have given the snapshot other rows than the order log has given the file.
   */
  default boolean divergesFrom(Snapshot snapshot) {
    return false;
  }

  /**
   * Runs the installation of a snapshot into the file.
   *
   * @param inDoubt whether the rows of the file, and so of its mirror, may be wrong
   */
  default void install(Snapshot snapshot, boolean inDoubt, Runnable install) {
    install.run();
  }

  /**
   * Makes a mirror from estimates, if the node still waits for a snapshot that supplies one.
   *
   * @param after the end of the order log before the other members said that they have none
   * @param others asks them for their {@link #rows}
   */
  default void seed(long after, Function<List<RowImage>, List<Rows>> others) {}

  /** Ordered rows and tombstones as of a position. Immutable. */
  record Rows(long position, List<RowImage> rows) {}

  /** What this node knows under these keys, for another node's seed. Thread-safe. */
  default Rows rows(List<RowImage> keys) {
    return new Rows(-1, List.of());
  }

  /**
   * Deletes the mirror, because the first start is about to replace the file's rows. Any thread.
   */
  default void discard() {}
}
