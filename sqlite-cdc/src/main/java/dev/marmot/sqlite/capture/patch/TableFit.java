package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.ddl.ImageFit;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Converts rows of other declarations of a table into one declaration. Not thread-safe. */
public final class TableFit {
  private final TableShape shape;
  private final MigratedTable table;
  private final Map<TableShape, Optional<ImageFit>> fits = new HashMap<>();

  public TableFit(TableShape shape, MigratedTable table) {
    this.shape = shape;
    this.table = table;
  }

  MigratedTable table() {
    return table;
  }

  /** What every node makes of the row; null if it is not known, or its key has other columns. */
  public @Nullable RowImage apply(@Nullable RowImage row) {
    if (row == null) {
      return null;
    }
    Optional<ImageFit> fit =
        fits.computeIfAbsent(row.shape(), from -> ImageFit.of(from, shape, table, table));
    return fit.isPresent() ? fit.get().apply(row) : null;
  }
}
