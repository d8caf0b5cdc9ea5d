package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Waiting;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The applier's questions to the {@link BeforeImages}. Images are in the columns of its schema.
 * Confined to the applier thread, inside its transactions.
 */
public final class RememberedRows {
  private final BeforeImages images;
  private final PendingVersions versions;
  private final LogView view;
  private final PendingVersions.Base base;

  RememberedRows(
      BeforeImages images, PendingVersions versions, LogView view, PendingVersions.Base base) {
    this.base = base;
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
    return ask(row, history -> versions.at(history, maxSeq, base)).map(RowImage::content);
  }

  /**
   * Reads from the outbox what the change sets up to a change log row have of the keys that stay
   * pending. Empty if it lacks one of them.
   *
   * @param placed gives the present keys to a row that was captured at a position; empty if it does
   *     not stay pending
   */
  public Optional<Map<Long, List<RowImage>>> sentEarlier(
      long maxSeq, BiFunction<RowImage, Long, Optional<RowImage>> placed) {
    Map<Long, List<RowImage>> sent = new HashMap<>();
    boolean complete =
        images
            .mirror()
            .forEachSent(
                base.ownSeq(),
                maxSeq,
                (captured, position, seq) ->
                    placed
                        .apply(captured, position)
                        .ifPresent(
                            row ->
                                sent.computeIfAbsent(row.keyHash(), hash -> new ArrayList<>(1))
                                    .add(row)));
    return complete ? Optional.of(sent) : Optional.empty();
  }

  /**
   * What a row becomes by such versions.
   *
   * @param seen what it was based on before, if another node has written it
   */
  public Optional<RowImage> replay(RowImage key, Optional<RowImage> seen, List<RowImage> sent)
      throws SQLException {
    return ask(
            key,
            history -> {
              RowImage row =
                  seen.isPresent() ? seen.get() : versions.at(history, base.ownSeq(), base);
              for (RowImage version : sent) {
                row = seen.isPresent() ? KeyHistory.advance(row, version) : version;
              }
              return history.isDetachedAfter(base.ownSeq()) ? null : row;
            })
        .map(RowImage::content);
  }

  /** The mirror's row under a key that is not pending; empty if the file may have lost pages. */
  public Optional<RowImage> ordered(long table, RowImage key) throws SQLException {
    return images.distrustsFile()
        ? Optional.empty()
        : images.locked(
            () -> Optional.ofNullable(images.mirror().find(table, key.keyOnly(), base.position())));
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
        row,
        history -> history.versionsAfter(maxSeq) == 1 ? history.sentUpTo(Long.MAX_VALUE) : null);
  }

  /**
   * A row as it was sent.
   *
   * @param upTo newest change log row whose write it contains
   * @param image null if it is not known
   */
  public record Version(long upTo, @Nullable RowImage image) {}

  /**
   * What this node's change sets in flight make of the ordered row, the newest first. The versions
   * of a former row under the key are left out.
   *
   * @param outbox the result of {@link #outbox}, for the versions of an earlier process
   */
  public Optional<List<RowImage>> inFlight(
      RowImage key, Optional<RowImage> ordered, Waiting.Action<Map<Long, List<Version>>> outbox)
      throws SQLException {
    long applied = base.ownSeq();
    return ask(
        key,
        history -> {
          List<Version> sent =
              history.mayHaveSent(applied, Long.MAX_VALUE) && !history.isDetachedAfter(applied)
                  ? outbox.run().getOrDefault(key.keyHash(), List.of())
                  : history.sentAfter(applied);
          List<RowImage> rows = new ArrayList<>();
          RowImage row = ordered.orElse(null);
          for (Version version : sent.stream().filter(it -> it.upTo() > applied).toList()) {
            row = KeyHistory.advance(row, history.table().fitted(version.image()));
            if (row != null && !row.tombstone() && !history.reinsertedAfter(version.upTo())) {
              rows.add(0, row.content());
            }
          }
          return rows;
        });
  }

  /** By key hash, the versions in flight, without those that a renumbering may have changed. */
  public Map<Long, List<Version>> outbox() throws SQLException {
    Map<Long, List<Version>> sent = new HashMap<>();
    long[] oldest = {Long.MAX_VALUE};
    var unused =
        images
            .mirror()
            .forEachSent(
                base.ownSeq(),
                Long.MAX_VALUE,
                (row, position, seq) -> {
                  oldest[0] = Math.min(oldest[0], position);
                  sent.computeIfAbsent(row.keyHash(), hash -> new ArrayList<>(1))
                      .add(new Version(seq, row));
                });
    Predicate<RowImage> usable = view.keptKeysAfter(oldest[0]);
    sent.values().removeIf(all -> !all.stream().map(Version::image).allMatch(usable));
    return sent;
  }

  /** Whether a version of a row that was replaced since may still be on its way after them. */
  public boolean sendsForgotten(RowImage row, long maxSeq) throws SQLException {
    return ask(row, history -> history.hasForgottenAfter(maxSeq)).orElse(false);
  }

  /** Whether the newest write of the key is an application's UPDATE. */
  public Optional<Boolean> wasUpdatedLast(RowImage row) throws SQLException {
    return ask(row, history -> history.updatedAt() > 0);
  }

  /** See {@link PendingVersions#formerKey}. */
  public Optional<List<SqliteValue>> formerKey(RowImage row) throws SQLException {
    return ask(row, history -> versions.formerKey(view, history)).filter(key -> !key.isEmpty());
  }

  /** See {@link PendingVersions#sourceKey}. */
  public Optional<List<SqliteValue>> sourceKey(RowImage row) throws SQLException {
    return ask(
            row,
            history -> versions.sourceKey(view, history, (it, seq) -> versions.at(it, seq, base)))
        .filter(key -> !key.isEmpty());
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
        history ->
            history.reinsertsAfter(maxSeq)
                || history.isTakenAgainAfter(maxSeq)
                || (!existed && history.insertsAfter(maxSeq)));
  }

  /** Whether a row leaves the key after the change sets up to a change log row. */
  public Optional<Boolean> isLeft(RowImage row, long maxSeq) throws SQLException {
    return ask(row, history -> history.isLeftAfter(maxSeq));
  }

  /** See {@link PendingVersions#newKey}. */
  public Optional<List<SqliteValue>> newKey(RowImage row, boolean vacant) throws SQLException {
    return ask(
            row,
            history ->
                versions.newKey(view, history, vacant, (it, seq) -> versions.at(it, seq, base)))
        .filter(key -> !key.isEmpty());
  }
}
