package dev.marmot.sqlite.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The applier's questions to the {@link BeforeImages}. Images are in the columns of its schema.
 * Confined to the applier thread, inside its transactions.
 */
public final class RememberedRows {
  private final BeforeImages images;
  private final PendingVersions versions;
  private final LogView view;

  RememberedRows(BeforeImages images, PendingVersions versions, LogView view) {
    this.images = images;
    this.versions = versions;
    this.view = view;
  }

  private interface Question<T> {
    @Nullable T to(KeyHistory history) throws SQLException;
  }

  private <T> Optional<T> ask(RowImage row, Question<T> question) throws SQLException {
    return images.locked(
        () -> {
          KeyHistory history =
              versions.get(versions.table(view, view.number(row.table())), row.keyHash());
          return Optional.ofNullable(history == null ? null : question.to(history));
        });
  }

  /**
   * The row after this node's change sets up to a change log row, if no other node has written it.
   */
  public Optional<RowImage> at(RowImage row, long maxSeq) throws SQLException {
    return ask(row, history -> history.at(maxSeq)).map(RowImage::content);
  }

  /** The same with the new keys, for a row that the open transaction has renumbered. */
  public Optional<RowImage> at(RowImage row, long maxSeq, RenumberedRow moved) throws SQLException {
    return ask(
            row.under(row.key(), moved.from()),
            history -> history.canFollow(moved) ? history.at(maxSeq) : null)
        .map(moved.change())
        .map(RowImage::content);
  }

  /**
   * A row of the file without the increments that the change sets up to a change log row lack.
   *
   * @param newest change log row that the last of them had seen
   */
  public Optional<RowImage> withoutIncrements(RowImage row, long maxSeq, long newest)
      throws SQLException {
    return ask(
        row,
        history -> {
          versions.ordered(maxSeq, newest);
          return history.withoutIncrements(
              row, maxSeq, versions.inheritedCutUpTo(), images.policy(), images.options());
        });
  }

  /** Applies this node's change sets in a range of the change log to a row. */
  public Optional<RowImage> advance(RowImage row, long after, long upTo) throws SQLException {
    return upTo <= after
        ? Optional.of(row)
        : ask(row, history -> history.advance(row, after, upTo)).map(RowImage::content);
  }

  /** Whether the row's version in the change set that ends with this change log row is known. */
  public boolean hasSent(RowImage row, long maxSeq) throws SQLException {
    return ask(row, history -> history.hasSent(maxSeq)).orElse(false);
  }

  /** The version that is on its way after those change sets, if there is exactly one. */
  public Optional<RowImage> onlyVersionAfter(RowImage row, long maxSeq) throws SQLException {
    return ask(
        row, history -> history.versionsAfter(maxSeq) == 1 ? history.at(Long.MAX_VALUE) : null);
  }

  /** Whether a version of a row that was replaced since may still be on its way after them. */
  public boolean sendsForgotten(RowImage row, long maxSeq) throws SQLException {
    return ask(row, history -> history.hasForgottenAfter(maxSeq)).orElse(false);
  }

  /** The key that a pending UPDATE has given a row which is gone from the file. */
  public Optional<List<SqliteValue>> newKey(RowImage row) throws SQLException {
    return ask(row, history -> versions.newKey(view, history)).filter(key -> !key.isEmpty());
  }

  /** See {@link PendingVersions#formerKey}. */
  public Optional<List<SqliteValue>> formerKey(RowImage row) throws SQLException {
    return ask(row, history -> versions.formerKey(view, history)).filter(key -> !key.isEmpty());
  }

  /** Whether a whole row is known to be on its way after the change sets up to a change log row. */
  public boolean sendsWhole(RowImage row, long maxSeq) throws SQLException {
    return ask(row, history -> history.sendsWholeAfter(maxSeq)).orElse(false);
  }

  /** The same for one that may create the row. */
  public boolean sendsInsert(RowImage row, long maxSeq) throws SQLException {
    return ask(row, history -> history.sendsInsertAfter(maxSeq)).orElse(false);
  }

  /**
   * Whether the writes after the change sets up to a change log row insert the row; empty if the
   * key has no history.
   */
  public Optional<Boolean> inserts(RowImage row, long maxSeq, boolean existed) throws SQLException {
    return ask(
        row,
        history -> history.reinsertsAfter(maxSeq) || (!existed && history.insertsAfter(maxSeq)));
  }

  /** Whether those writes are all repairs; empty if the key has no history. */
  public Optional<Boolean> onlyRepairs(RowImage row, long maxSeq) throws SQLException {
    return ask(row, history -> history.newest() <= maxSeq || history.onlyRepairsAfter(maxSeq));
  }

  /** What {@link #at} gives for each key that is pending after this change log row, by key hash. */
  public Map<Long, RowImage> all(long maxSeq) throws SQLException {
    return ofTables(number -> true, maxSeq);
  }

  /** The same for one table; no image of another one is unpacked. */
  public Map<Long, RowImage> of(String table, long maxSeq) throws SQLException {
    long wanted = view.number(table);
    return ofTables(number -> number == wanted, maxSeq);
  }

  private Map<Long, RowImage> ofTables(LongPredicate wanted, long maxSeq) throws SQLException {
    return images.locked(
        () -> {
          Map<Long, RowImage> rows = new HashMap<>();
          Map<TrackedTable, Long> numbers = new HashMap<>();
          for (KeyHistory history : versions.all()) {
            long number = numbers.computeIfAbsent(history.table(), it -> view.number(it.schema()));
            TrackedTable table = wanted.test(number) ? versions.table(view, number) : null;
            if (table != null && history.newest() > maxSeq) {
              history.declaredAs(table);
              Optional.ofNullable(history.at(maxSeq))
                  .ifPresent(row -> rows.put(row.keyHash(), row.content()));
            }
          }
          return rows;
        });
  }
}
