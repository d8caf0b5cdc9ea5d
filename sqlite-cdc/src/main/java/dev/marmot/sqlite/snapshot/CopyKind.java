package dev.marmot.sqlite.snapshot;

import java.sql.Connection;
import java.util.Optional;

/**
 * What a copy of the live file is for, which decides where its ordered rows come from. Immutable.
 *
 * @param first a read transaction that began before the first write was logged; only for a file
 *     that has nothing of the order log
 */
public record CopyKind(Use use, Optional<Connection> first) {
  public static final CopyKind SNAPSHOT = new CopyKind(Use.SNAPSHOT, Optional.empty());
  public static final CopyKind BACKUP = new CopyKind(Use.BACKUP, Optional.empty());
  public static final CopyKind SEED = new CopyKind(Use.SEED, Optional.empty());

  /** The kinds. */
  public enum Use {
    /** Where tables merge, the mirror supplies the ordered rows and the history. */
    SNAPSHOT,
    /** The same, but rows that are too large to be sent stay, and stay pending. */
    BACKUP,
    /** For a node without a mirror: the copy has the ordered rows that the file itself knows. */
    MIRROR,
    /** The same, with estimates for the other rows, and with the file's pending schema changes. */
    SEED
  }

  boolean becomesMirror() {
    return use == Use.MIRROR || use == Use.SEED;
  }
}
