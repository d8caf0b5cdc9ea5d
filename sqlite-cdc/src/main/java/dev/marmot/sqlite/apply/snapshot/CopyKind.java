package dev.marmot.sqlite.apply.snapshot;

import dev.marmot.sqlite.KnownRows;
import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;

/**
 * What a copy of the live file is for, which decides where its ordered rows come from. Immutable.
 *
 * @param first a read transaction that began before the first write was logged; only for a file
 *     that has nothing of the order log
 * @param known supplies a seed with the rows under pending keys
 * @param estimated is given the hashes of the keys whose rows a seed has to estimate
 */
public record CopyKind(
    Use use, Optional<Connection> first, KnownRows known, LongConsumer estimated) {
  public static final CopyKind SNAPSHOT = new CopyKind(Use.SNAPSHOT, Optional.empty());

  /** For the kinds that estimate nothing. */
  public CopyKind(Use use, Optional<Connection> first) {
    this(use, first, keys -> List.of(), key -> {});
  }

  /** The kinds. */
  public enum Use {
    /** Where tables merge, the mirror supplies the ordered rows and the history. */
    SNAPSHOT,

    /** For a node without a mirror: the copy has the ordered rows that the file itself knows. */
    MIRROR,
    /** The same, with estimates for the other rows, and with the file's pending schema changes. */
    SEED
  }

  boolean becomesMirror() {
    return use == Use.MIRROR || use == Use.SEED;
  }
}
