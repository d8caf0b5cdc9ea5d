package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.Snapshot;

/**
 * Keeps the application's file from passing the mirror, which has its before-images
 * (docs/internals/merging.md#the-mirror). Belongs to the applier thread.
 */
public interface MirrorGate {
  /** For a file without a mirror. */
  MirrorGate NONE = new MirrorGate() {};

  /** Makes a mirror if the file needs one. Call between transactions. */
  default void prepare() {}

  /** Brings the mirror to a position; false if the file has to wait for that. */
  default boolean reaches(long position) {
    return true;
  }

  /** The file begins a long transaction, during which the mirror can apply the next entries. */
  default void runAhead() {}

  /**
   * Runs the installation of a snapshot into the file.
   *
   * @param inDoubt whether the rows of the file, and so of its mirror, may be wrong
   */
  default void install(Snapshot snapshot, boolean inDoubt, Runnable install) {
    install.run();
  }
}
