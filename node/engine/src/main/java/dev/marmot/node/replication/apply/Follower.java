package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Decision;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Gives the application's file the rows that the mirror has decided, each under the pending writes
 * of its key (docs/internals/deciding.md#the-file-follows). Confined to one apply transaction.
 *
 * <p>An ordered row that the file has not taken is shadowed. Its edit says whether it {@linkplain
 * Edit#replaces replaces} the local row; it is also {@linkplain RowImage#over over} if that was
 * this node's own insert, which has lost.
 */
record Follower(ApplyTransaction tx, WriterWindow window, int self) {
  private MergeTarget target() {
    return tx.merging().orElseThrow();
  }

  /** Call after {@link MergeTarget#ownApplied}. */
  void follow(Applying applying, List<RowImage> sent, Decision decision) {
    Map<Long, RowImage> merged = byKey(decision.merged());
    Map<Long, RowImage> kept = byKey(decision.kept());
    Map<Long, RowImage> derived = byKey(decision.derived());
    List<RowImage> ordered = new ArrayList<>(sent.size());
    for (RowImage image : sent) {
      long key = image.keyHash();
      RowImage now = derived.remove(key);
      RowImage unchanged = kept.get(key);
      if (now == null && unchanged != null) {
        now = applying.own() ? ineffective(image, unchanged) : null;
      } else if (now == null) {
        now = merged.getOrDefault(key, image);
        Edit edit = now.edit().replaces() ? now.edit() : image.edit();
        now = applying.own() ? now.content() : withReplacement(now.content(), edit);
      }
      if (now != null) {
        arrive(tx.row(now), applying, applying.own() ? Optional.of(image) : Optional.empty())
            .ifPresent(ordered::add);
      }
    }
    for (RowImage now : derived.values()) {
      arrive(tx.row(withReplacement(now.content(), now.edit())), applying, Optional.empty())
          .ifPresent(ordered::add);
    }
    // The other key of a row that has changed its key may be deferred, too.
    boolean meetsDeferred = ordered.stream().map(tx::row).anyMatch(target().deferrals()::contains);
    write(meetsDeferred ? deferred() : List.of(), ordered, applying.position());
  }

  private static Map<Long, RowImage> byKey(List<RowImage> rows) {
    Map<Long, RowImage> found = new LinkedHashMap<>();
    rows.forEach(row -> found.put(row.keyHash(), row));
    return found;
  }

  /**
   * The row replaces the local one if the edit does, or if an earlier one has that is not taken
   * yet.
   */
  private RowImage withReplacement(RowImage row, Edit edit) {
    if (edit.replaces()) {
      return row.edited(edit, false);
    }
    return tx.row(row)
        .hidden()
        .filter(it -> it.edit().replaces())
        .map(
            it ->
                row.edited(
                    row.tombstone() == it.tombstone() ? it.edit() : replacing(row), it.over()))
        .orElse(row);
  }

  private static Edit replacing(RowImage row) {
    return row.tombstone() ? Edit.DELETE : Edit.INSERT;
  }

  /** The ordered row under a key where this node's write has had no effect. */
  private RowImage ineffective(RowImage sent, RowImage ordered) {
    Edit.Kind kind = sent.edit().kind();
    boolean lost =
        !sent.tombstone()
            && (kind == Edit.Kind.INSERT || (kind == Edit.Kind.UPSERT && ordered.tombstone()));
    return lost
        ? ordered.edited(ordered.edit().replaces() ? ordered.edit() : replacing(ordered), true)
        : withReplacement(ordered.content(), Edit.NONE);
  }

  /**
   * Settles the key, or else stores what its local row is based on.
   *
   * @param own this node's write that is ordered now
   * @return empty if the local row is still based on the ordered one
   */
  private Optional<RowImage> arrive(ReplicaRow row, Applying applying, Optional<RowImage> own) {
    RowImage ordered = row.image();
    OptionalLong newest = row.pending();
    row.unhold();
    if (row.parked().isPresent()) {
      row.unpark();
    }
    if (newest.isEmpty()) {
      return Optional.of(ordered);
    }
    if (own.isPresent() && newest.getAsLong() <= applying.changes().maxSeq()) {
      row.settle();
      return Optional.of(ordered);
    }
    boolean untouched = target().isUntouched(row);
    Optional<RowImage> sent = own.map(it -> tx.row(it).image());
    if (untouched && sent.filter(ordered::sameContent).isPresent() && target().remembersSent(row)) {
      return Optional.empty();
    }
    Optional<RowImage> seen =
        sent.isEmpty()
            ? target().seen(row)
            : untouched
                ? sent.map(RowImage::content)
                : afterOwn(row, sent.get(), applying.changes());
    target().deferrals().shadow(row, seen);
    return Optional.of(ordered);
  }

  /** What a local row is based on that other nodes have written, too. */
  private Optional<RowImage> afterOwn(ReplicaRow row, RowImage sent, ChangeSet changes) {
    Optional<RowImage> seen = target().seen(row);
    boolean inserts =
        sent.edit().kind() == Edit.Kind.INSERT || sent.edit().kind() == Edit.Kind.UPSERT;
    boolean forgotten =
        !inserts
            && row.hidden().filter(it -> it.edit().replaces()).isEmpty()
            && window.unseenReplacer(
                    sent.keyHash(), changes.shown(sent.keyHash()), self, changes.file())
                != null;
    if (forgotten || (seen.filter(RowImage::tombstone).isPresent() && !inserts)) {
      return seen;
    }
    return sent.edit().isPatch()
        ? seen.map(it -> RowPatches.apply(it, sent))
        : Optional.of(sent.content());
  }

  /** A renumbered row has left the key under which it shadowed this one. */
  void uncover(RowImage ordered, long position) {
    ReplicaRow row = tx.row(ordered);
    target().deferrals().shadow(row, Optional.of(ordered.keyOnly()));
    target().deferrals().add(row, position);
  }

  /** Tries all deferred keys together, since they may only wait for each other. */
  void retry(long position) {
    write(deferred(), List.of(), position);
  }

  private List<RowImage> deferred() {
    List<RowImage> ordered = new ArrayList<>();
    for (RowImage key : target().deferrals().keys()) {
      ReplicaRow row = tx.row(key);
      row.hidden().ifPresentOrElse(ordered::add, () -> target().deferrals().remove(row));
    }
    return ordered;
  }

  private void write(List<RowImage> deferred, List<RowImage> arrived, long position) {
    Map<Long, RowImage> newest = byKey(deferred);
    newest.putAll(byKey(arrived));
    if (!newest.isEmpty()) {
      new FileFit(tx, window, self, position).write(newest.values());
    }
  }
}
