package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.ImageFit;
import dev.marmot.sqlite.file.search.SearchIndex;
import dev.marmot.sqlite.file.table.TableSet;
import dev.marmot.sqlite.schema.NameIds;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Brings images into the columns that their tables have now: those that were written before the
 * schema was changed, or at the same time (docs/internals/schema.md#rows-of-another-schema).
 * Confined to the applier thread.
 */
final class FittedImages {
  private final SchemaTracker<TableWriter> tracker;
  private final boolean byIdentity;
  private @Nullable TableSet<?> reading;
  private PerShape<ImageFit> fits = new PerShape<>(shape -> ImageFit.UNCHANGED);

  FittedImages(SchemaTracker<TableWriter> tracker, StoreOptions options) {
    this.tracker = tracker;
    this.byIdentity = options.keeps(SchemaRule.IDENTITIES_DECIDE);
  }

  /** How images of this shape fit the present schema. */
  @SuppressWarnings("ReferenceEquality") // each reading makes another object
  ImageFit of(RowImage image) {
    Optional<FileSchema> now = tracker.known();
    if (now.isEmpty() || !byIdentity) {
      return ImageFit.UNCHANGED;
    }
    FileSchema present = now.get();
    if (tracker.tables() != reading) {
      reading = tracker.tables();
      fits =
          new PerShape<>(
              shape ->
                  isDocument(shape, present)
                      ? ImageFit.UNCHANGED
                      : ImageFit.of(
                          shape, present, tracker.ordered(), name -> tracker.tables().shape(name)));
    }
    return fits.of(image.shape());
  }

  /** A table of documents never changes. One that this node cannot write rejects its rows. */
  private boolean isDocument(TableShape shape, FileSchema present) {
    long identity = NameIds.table(shape);
    return tracker.tables().schema().documents().values().stream()
            .anyMatch(table -> table.identity() == identity)
        || SearchIndex.all(present).stream()
            .anyMatch(index -> index.isWrittenDirectly() && index.identity() == identity);
  }
}
