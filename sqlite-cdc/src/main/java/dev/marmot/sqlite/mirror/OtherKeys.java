package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Reference;
import dev.marmot.sqlite.capture.patch.StoredTimes.Write;
import dev.marmot.sqlite.mirror.Resolver.Resolution;
import dev.marmot.sqlite.mirror.RowState.Race;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;

/**
 * Merges writes with rows that have other keys than their writers knew
 * (docs/internals/merging.md#changed-keys). Confined to one change set.
 */
final class OtherKeys {
  private final ApplyTransaction tx;
  private final WriterWindow window;
  private final Applying applying;
  private final RowStates states;
  private final Resolver resolver;
  private final RowHistory history;
  private final WriteTimes times;
  private final List<Written> written;

  /**
   * @param patch what the change set has done to the row's values
   * @param unseen the other nodes' writes that the row takes to a new key
   */
  private record Written(Change change, RowImage patch, List<Kept> unseen) {}

  private record Kept(int column, Write write) {}

  OtherKeys(
      ApplyTransaction tx,
      WriterWindow window,
      RowStates states,
      Resolver resolver,
      RowHistory history) {
    this.tx = tx;
    this.window = window;
    this.applying = states.applying();
    this.states = states;
    this.resolver = resolver;
    this.history = history;
    this.times = new WriteTimes(tx, window, applying);
    this.written = tx.merging().scratch().list();
  }

  /**
   * What an update that has changed a row's key has done to its values; empty if it is not known.
   */
  Optional<RowImage> patchOf(RowImage insert, RowImage ordered) {
    if (!insert.edit().hasMovedValues() || ordered.values().size() != insert.values().size()) {
      return Optional.empty();
    }
    // A group can have got a column that the writer did not know.
    List<Integer> known = insert.edit().former().stream().map(Edit.Former::column).toList();
    return tx.merging()
        .groups(tx.row(insert))
        .map(it -> it.diff(RowPatches.before(insert).values(), insert.values()))
        .map(edit -> RowPatches.part(insert.edited(edit, false), known::contains))
        .map(patch -> insert.over() ? patch.unseeing() : patch);
  }

  /** Resolves a write as concurrent with a stored row, whatever key the write has. */
  Resolution merge(RowImage write, RowImage stored) {
    return withReferencesOf(stored, write, applying.changes().origin(), resolve(write, stored));
  }

  /** The same where the row gets the write's key. */
  Resolution mergeMoving(RowImage write, RowImage stored) {
    return withReferencesOf(write, stored, window.originOf(stored), resolve(write, stored));
  }

  /** A reference that is partly in the key comes whole from the version whose key stays. */
  private Resolution withReferencesOf(RowImage winner, RowImage other, int loser, Resolution one) {
    RowImage result = one.result();
    if (result.tombstone()) {
      return one;
    }
    List<Integer> columns =
        tx.merging().constraints().from(result.table()).stream()
            .map(Reference::places)
            .filter(
                places ->
                    places.stream()
                        .anyMatch(
                            it ->
                                it < winner.key().size()
                                    && !winner.key().get(it).equals(other.key().get(it))))
            .flatMap(places -> Draft.columns(result, places).stream())
            .toList();
    if (columns.isEmpty()) {
      return one;
    }
    RowImage whole =
        tx.merging().groups(tx.row(result)).orElseThrow().revert(result, winner, columns);
    return whole.sameContent(result)
        ? one
        : one.undoing(
            whole,
            new Conflict(
                RowPatches.losing(result, whole),
                loser,
                0,
                applying.position(),
                Conflict.Reason.UNDONE));
  }

  private Resolution resolve(RowImage write, RowImage stored) {
    RowImage here = tx.under(write, stored.key());
    Optional<Write> unseen =
        write.tombstone() ? unseen(stored).values().stream().max(Write.BY_TIME) : Optional.empty();
    int writer = unseen.map(Write::origin).orElseGet(() -> window.originOf(stored));
    boolean overwrites =
        write.tombstone()
            && writer != 0
            && (unseen.isPresent() || window.hasUnseenWrite(applying.changes(), stored.keyHash()));
    RowState key = new RowState(new Race(true, overwrites, writer, null), stored);
    LongFunction<Map<Integer, Write>> rivals =
        hash -> times.rivals(hashed(write, hash), new RowState(key.race(), hashed(stored, hash)));
    return resolver.resolve(
        here, key, states.checks(tx.row(here), key, () -> underEachKey(stored, rivals)));
  }

  private Map<Integer, Write> unseen(RowImage stored) {
    return underEachKey(stored, hash -> times.unseen(hashed(stored, hash)));
  }

  /** The newest write of each column, under any key that the row has had meanwhile. */
  private Map<Integer, Write> underEachKey(
      RowImage stored, LongFunction<Map<Integer, Write>> writes) {
    Map<Integer, Write> newest = new HashMap<>();
    for (RowHistory.Stay stay : history.stays(stored)) {
      writes
          .apply(stay.keyHash())
          .forEach((column, it) -> newest.merge(column, it, WriteTimes.NEWER));
    }
    return newest;
  }

  /** Times are found by the hash of a key alone. */
  private static RowImage hashed(RowImage row, long keyHash) {
    RowImage other = row.under(row.key(), keyHash);
    return row.over() ? other.unseeing() : other;
  }

  /** The change has taken in a write that was sent under another key. */
  void redirected(Change change, RowImage write) {
    written.add(new Written(change, write, List.of()));
  }

  /**
   * The change gives its row another key. Call before the history has that.
   *
   * @param updated whether the row has values that the origin had not seen
   */
  void moved(Change change, RowImage patch, boolean updated) {
    List<Kept> unseen = new ArrayList<>();
    if (updated) {
      unseen(change.former()).forEach((column, write) -> unseen.add(new Kept(column, write)));
    }
    if (updated || !patch.edit().former().isEmpty()) {
      written.add(new Written(change, patch, List.copyOf(unseen)));
    }
  }

  /** Keeps the times of the values under the keys that their rows have in the end. */
  void keepTimes() {
    List<RowImage> patches = tx.merging().scratch().list();
    for (Written one : written) {
      RowImage row = one.change().row();
      if (row.tombstone() || one.patch().tombstone()) {
        continue;
      }
      patches.add(hashed(one.patch(), row.keyHash()));
      List<SqliteValue> former = one.change().former().values();
      one.unseen().stream()
          .filter(it -> row.values().get(it.column()).equals(former.get(it.column())))
          .forEach(it -> times.carry(row, it.column(), it.write()));
    }
    WriteTimes.keep(tx, applying, patches);
  }
}
