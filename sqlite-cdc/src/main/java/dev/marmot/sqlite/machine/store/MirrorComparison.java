package dev.marmot.sqlite.machine.store;

import com.google.common.collect.Lists;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.install.MirrorScan;
import dev.marmot.sqlite.apply.snapshot.Adoption;
import dev.marmot.sqlite.capture.patch.MirrorLink;
import dev.marmot.sqlite.capture.patch.MirrorRows;
import dev.marmot.sqlite.capture.watch.Commits;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.content.Reading;
import dev.marmot.sqlite.file.ddl.IdentifiedTables;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.machine.BlobWrites;
import dev.marmot.sqlite.machine.LostPages;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.TableSchema;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the writes that no trigger has seen, by comparing the file with its mirror
 * (docs/internals/sqlite.md#writes-behind-the-triggers). Thread-safe; one thread compares.
 */
public final class MirrorComparison {
  /** So many suspects are checked in one read transaction. */
  private static final int BATCH = 500;

  /** So many differences are sent together, since their rows may have exchanged UNIQUE values. */
  private static final int MOST_FOUND = 100_000;

  /** With a longer backlog, most suspects would be pending rows. */
  private static final long MOST_PENDING = 20_000;

  private final CurrentFile file;
  private final StoreOptions options;

  /**
   * A key under which the file differs from the order log.
   *
   * @param inBlobs whether {@link BlobWrites} explain the difference
   */
  public record Found(RowImage key, boolean inBlobs) {}

  MirrorComparison(CurrentFile file, StoreOptions options) {
    this.file = file;
    this.options = options;
  }

  /** What other connections have committed since the file was opened. */
  public Commits commits() {
    return file.sides().watch().commits();
  }

  /** Whether the file may have lost pages, so that a difference is no write. */
  public void distrust(boolean distrusted) {
    file.sides().beforeImages().distrustFile(distrusted);
  }

  /**
   * Compares all rows, and passes on the differences in batches.
   *
   * @return false if the file or the mirror is not in a state to be compared, or {@code goesOn} has
   *     ended it
   */
  public boolean compare(BooleanSupplier goesOn, Consumer<List<Found>> differences) {
    if (file.isPlaceholder()) {
      return true;
    }
    Optional<Path> mirror = link().file();
    Optional<KnownFile> known = settledSchema();
    return mirror.isPresent()
        && known.isPresent()
        && file.sides()
            .watch()
            .use(
                "compare the file with its mirror",
                () -> new Pass(known.get(), goesOn, differences).run(mirror.get()));
  }

  /**
   * Has the file's rows replicate. Those that they replace are logged, unless only blobs differ.
   */
  public void send(List<Found> found) {
    Map<Boolean, List<RowImage>> rows =
        found.stream()
            .collect(
                Collectors.partitioningBy(
                    Found::inBlobs, Collectors.mapping(Found::key, Collectors.toList())));
    file.sides()
        .status()
        .send(rows.getOrDefault(true, List.of()), rows.getOrDefault(false, List.of()));
  }

  /** Writes the mirror's rows over the file's, which are logged. On the applier's thread. */
  public void restore(List<Found> found, int self) {
    for (List<Found> batch : Lists.partition(found, BATCH)) {
      try (ApplyTransaction tx = file.begin()) {
        List<RowImage> keys = batch.stream().map(Found::key).toList();
        new LostPages(tx, self).restore(link().beforeImages(keys, tx.state().position()));
        tx.commit();
      }
    }
  }

  private MirrorLink link() {
    return file.sides().beforeImages().mirror();
  }

  /** Empty while a migration or a snapshot has yet to bring rows. */
  private Optional<KnownFile> settledSchema() {
    StoreSides sides = file.sides();
    SchemaView view = new SchemaView(file, file::begin);
    return sides
        .schema()
        .map(it -> it.capture().known())
        .filter(_ -> sides.beforeImages().isActive() && !sides.memory().phase().awaitsSeed())
        .filter(_ -> sides.memory().meta(Adoption.MUST_INSTALL).isEmpty())
        .filter(_ -> view.isOrdered() && view.uncertain().isEmpty());
  }

  /** Confined to one comparison. */
  private final class Pass {
    private final KnownFile known;
    private final BooleanSupplier goesOn;
    private final Consumer<List<Found>> differences;
    private final IdentityHashMap<TableSchema, List<List<SqliteValue>>> suspects =
        new IdentityHashMap<>();
    private final DatabaseSchema schema;
    private final List<Found> found = new ArrayList<>();
    private int count;
    private boolean valid = true;

    Pass(KnownFile known, BooleanSupplier goesOn, Consumer<List<Found>> differences) {
      this.known = known;
      this.goesOn = () -> valid && goesOn.getAsBoolean();
      this.differences = differences;
      this.schema =
          IdentifiedTables.of(
              file.sides().status().withSchema("list the tables", (_, read) -> read),
              known.schema());
    }

    boolean run(Path mirror) throws SQLException {
      check(); // which has the mirror catch up
      try (MirrorScan scan = MirrorScan.open(file.get().path(), mirror, goesOn)) {
        for (TableSchema table : schema.tables().values()) {
          if (goesOn.getAsBoolean() && known.schema().tables().containsKey(table.identity())) {
            scan.compare(table, key -> suspect(table, key));
          }
        }
      } catch (SQLException e) {
        check();
        if (valid) {
          throw e;
        }
      }
      check();
      report();
      return goesOn.getAsBoolean();
    }

    private void suspect(TableSchema table, List<SqliteValue> key) throws SQLException {
      suspects.computeIfAbsent(table, _ -> new ArrayList<>()).add(key);
      if (++count >= BATCH) {
        check();
      }
    }

    /** Compares the suspects at one position, without those whose writes are on their way. */
    private void check() throws SQLException {
      try (Reading local = Reading.open(file.get().path(), options.excluded(), schema);
          MirrorRows ordered = link().reader(local.state().position())) {
        valid =
            valid
                && local.hasSchema()
                && file.sides().status().pendingChanges(local.state().newestOwnSeq())
                    <= MOST_PENDING
                && ordered != null
                && ordered.hasSchema(known.schema());
        if (valid && ordered != null && count > 0) {
          Set<Long> undecided = local.undecided();
          for (var table : suspects.entrySet()) {
            local.find(
                table.getKey(),
                table.getValue(),
                row -> {
                  if (!undecided.contains(row.keyHash())) {
                    compare(
                        row,
                        ordered.beforeImage(
                            table.getKey().identity(), row.keyOnly(), local.state().position()));
                  }
                });
          }
        }
      }
      suspects.clear();
      count = 0;
      if (found.size() >= MOST_FOUND) {
        report();
      }
    }

    private void compare(RowImage row, @Nullable RowImage right) {
      if (right != null && !(right.tombstone() && row.tombstone()) && !right.sameContent(row)) {
        found.add(new Found(row.keyOnly(), BlobWrites.explain(row, right)));
      }
    }

    private void report() {
      if (!found.isEmpty()) {
        differences.accept(List.copyOf(found));
        found.clear();
      }
    }
  }
}
