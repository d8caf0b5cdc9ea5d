package dev.marmot.node.upgrade;

import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.upgrade.FormatOneKeys;
import java.util.List;

/**
 * The Raft logs are never rewritten, so their entries are converted when they are read. Stateless.
 */
public final class StoredEntries {
  private StoredEntries() {}

  /** The rows of a change set, with the present hashes of their keys. */
  public static List<RowImage> convert(ChangeSetId id, List<RowImage> rows) {
    return id.epoch() > FormatOneMigration.LAST_EPOCH
        ? rows
        : rows.stream().map(FormatOneKeys::convert).toList();
  }
}
