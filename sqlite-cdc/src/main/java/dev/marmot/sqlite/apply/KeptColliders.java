package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.ApplyTransaction.Parked;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the parked and hidden images that exclude an image by a UNIQUE index. Confined to the apply
 * transaction.
 */
record KeptColliders(RowContext in, TableRow row) {
  /** Every image of a table with UNIQUE indexes is compared with what is hidden in it. */
  private static final int MOST_HIDDEN = 256;

  /**
   * Whether no further image can be hidden. What a row hides comes back when that one gets another
   * key.
   */
  boolean areTooMany() throws SQLException {
    String table = row.table().schema().name();
    // Without its shadowed image a row cannot merge.
    return !in.side().merging().merges(table)
        && !in.side().contested().mayMove(row.table(), row.image())
        && in.kept().hidden().of(table).size() >= MOST_HIDDEN;
  }

  List<Parked> parked() throws SQLException {
    List<Parked> colliders = new ArrayList<>();
    for (RowKey other : in.parked(row.table()).candidates(row.image())) {
      Optional<Parked> parked = in.kept().parked().get(other);
      if (parked.isPresent() && collidesWith(parked.get().image())) {
        colliders.add(parked.get());
      }
    }
    return colliders;
  }

  List<RowImage> hidden() throws SQLException {
    List<RowImage> colliders = new ArrayList<>();
    Map<RowKey, RowImage> hidden = in.kept().hidden().of(row.table().schema().name());
    for (RowKey other : in.hidden(row.table(), hidden).candidates(row.image())) {
      RowImage there = hidden.get(other);
      if (there != null && collidesWith(there)) {
        colliders.add(there);
      }
    }
    return colliders;
  }

  private boolean collidesWith(RowImage other) throws SQLException {
    return !row.key().equals(TableRow.of(in, row.table(), other).key())
        && row.table().unique().collide(row.image(), other);
  }
}
