package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.Reference;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Recognises the rows that one migration has inserted on two nodes under generated keys. The later
 * ones are duplicates. Confined to one change set.
 *
 * <p>Both change sets must have the same rows in a table, because two inserts of the application
 * can be equal by chance.
 */
final class RepeatedSeeds {
  private static final Pattern UUID =
      Pattern.compile("\\p{XDigit}{8}(-?\\p{XDigit}{4}){3}-?\\p{XDigit}{12}");
  private static final int UUID_BYTES = 16;

  /** Rows in another order are searched among so many, which keeps the work linear. */
  private static final int MOST_CANDIDATES = 1_000;

  private static final Comparator<RowImage> BY_ROWID =
      Comparator.comparingLong(it -> it.rowid().orElse(0));

  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final WriterWindow window;
  private final ChangeSet changes;
  private final Draft draft;

  /** By the key hash of a later row, the earlier one. */
  private final Map<Long, RowImage> twins = new HashMap<>();

  RepeatedSeeds(ApplyTransaction tx, WriterWindow window, ChangeSet changes, Draft draft) {
    this.tx = tx;
    this.target = tx.merging();
    this.window = window;
    this.changes = changes;
    this.draft = draft;
  }

  /** Whether a row of a schema change's change set may be repeated under another key. */
  static boolean isSeed(RowImage row) {
    return !row.tombstone()
        && !row.values().isEmpty()
        && !row.edit().isPatch()
        && row.key().size() == 1
        && isGenerated(row);
  }

  private static boolean isGenerated(RowImage row) {
    return switch (row.key().getFirst()) {
      case SqliteValue.Int _ -> row.movable();
      case SqliteValue.Text text ->
          UUID.matcher(new String(text.bytes(), StandardCharsets.ISO_8859_1)).matches();
      case SqliteValue.Blob blob -> blob.bytes().length == UUID_BYTES;
      default -> false;
    };
  }

  /** Call before the inserts are written. */
  void join() {
    if (!target.repeatsMigration(changes)) {
      return;
    }
    Set<Long> seeds =
        tx.merging()
            .scratch()
            .set(changes.rows().stream().filter(RepeatedSeeds::isSeed).map(RowImage::keyHash));
    Map<String, List<Change>> later =
        draft.fit().changes().stream()
            .filter(it -> it.isNew() && !it.row().tombstone() && seeds.contains(it.row().keyHash()))
            .filter(it -> tx.row(it.row()).stored().isEmpty())
            .collect(
                Collectors.groupingBy(
                    it -> it.row().table(), LinkedHashMap::new, Collectors.toList()));
    Set<Long> sent = tx.merging().scratch().set(changes.rows().stream().map(RowImage::keyHash));
    for (List<RowImage> keys : new EarlierValues(tx).seedsUnseenBy(changes, window)) {
      Map<String, List<RowImage>> earlier =
          keys.stream()
              .flatMap(key -> tx.row(key).stored().stream())
              .filter(row -> !sent.contains(row.keyHash()))
              .collect(Collectors.groupingBy(RowImage::table));
      boolean joined = true;
      while (joined) { // a table's rows can be equal once those of its parents are joined
        joined =
            later
                .entrySet()
                .removeIf(it -> join(it.getValue(), earlier.getOrDefault(it.getKey(), List.of())));
      }
    }
  }

  /** All rows of a table or none, since an application can insert equal rows by chance. */
  private boolean join(List<Change> later, List<RowImage> earlier) {
    if (earlier.size() != later.size()) {
      return false;
    }
    List<RowImage> open = new ArrayList<>(earlier.stream().sorted(BY_ROWID.reversed()).toList());
    List<Change> ordered =
        later.stream().sorted(Comparator.comparing(Change::row, BY_ROWID)).toList();
    for (Change change : ordered) {
      Optional<RowImage> twin = take(open, withJoinedParents(change.row()));
      if (twin.isEmpty()) {
        later.forEach(it -> twins.remove(it.row().keyHash()));
        return false;
      }
      twins.put(change.row().keyHash(), twin.get());
    }
    for (Change change : ordered) {
      RowImage twin = Objects.requireNonNull(twins.get(change.row().keyHash()));
      draft.displace(change, window.originOf(twin), Optional.of(Conflict.absorbing(twin)));
    }
    return true;
  }

  /** Searches from the end, where rows that were inserted in the same order have their twin. */
  private Optional<RowImage> take(List<RowImage> open, RowImage row) {
    for (int i = open.size() - 1; i >= Math.max(0, open.size() - MOST_CANDIDATES); i--) {
      if (target.areEqual(row, open.get(i))) {
        return Optional.of(open.remove(i));
      }
    }
    return Optional.empty();
  }

  private RowImage withJoinedParents(RowImage row) {
    List<SqliteValue> values = new ArrayList<>(row.values());
    for (Reference reference : target.constraints().from(row.table())) {
      List<Integer> columns = Draft.columns(row, reference.places());
      reference
          .of(row)
          .flatMap(reference::parentKey)
          .map(key -> twins.get(key.keyHash()))
          .filter(_ -> columns.size() == 1)
          .ifPresent(parent -> values.set(columns.getFirst(), parent.key().getFirst()));
    }
    return row.with(values);
  }
}
