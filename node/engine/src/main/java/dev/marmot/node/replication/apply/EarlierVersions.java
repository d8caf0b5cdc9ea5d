package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What rows were before the writes that may have to be undone. A tombstone says that a row is new.
 * Confined to one change set or snapshot.
 */
final class EarlierVersions {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final WriterWindow window;
  private final ForeignKeyRepair.Cause cause;

  /** By key hash. A patch stands for the row that its writer had. */
  private final Map<Long, List<RowImage>> replaced = new HashMap<>();

  /**
   * By the hash of its new key, what was under a row's former key; a tombstone for a key in
   * between.
   */
  private final Map<Long, RowImage> rekeyed = new HashMap<>();

  EarlierVersions(ApplyTransaction tx, WriterWindow window, ForeignKeyRepair.Cause cause) {
    this.tx = tx;
    this.target = tx.merging().orElseThrow();
    this.window = window;
    this.cause = cause;
  }

  /** This change set replaces the version. Add the one that is to be restored first. */
  void add(RowImage version) {
    replaced.computeIfAbsent(version.keyHash(), hash -> new ArrayList<>(2)).add(version);
  }

  /** This change set gives the row another key. */
  void rekeyed(RowImage before, RowImage newKey) {
    rekeyed.put(newKey.keyHash(), before);
  }

  /** The ordered row whose key this change set, or a pending write, has changed to this one. */
  Optional<RowImage> underFormerKey(RowImage row) {
    Set<Long> passed = new HashSet<>();
    Optional<RowImage> former = Optional.of(row.keyOnly());
    while (former.filter(it -> it.tombstone() && passed.add(it.keyHash())).isPresent()) {
      RowImage key = former.get();
      former =
          Optional.ofNullable(rekeyed.get(key.keyHash()))
              .or(
                  () ->
                      target
                          .formerKey(tx.row(key))
                          .map(it -> tx.row(tx.under(key, it)))
                          .filter(EarlierVersions::wasLeft)
                          .flatMap(target::ordered));
    }
    return former.filter(it -> !it.tombstone() && it.shape().equals(row.shape()));
  }

  /** A repair in this transaction may have taken out a row that was only updated. */
  private static boolean wasLeft(ReplicaRow key) {
    return key.stored().isEmpty() && key.pending().orElse(Long.MAX_VALUE) < Long.MAX_VALUE;
  }

  /** This node's versions in flight, the newest first, also from before a change of the key. */
  Stream<RowImage> inFlight(RowImage row) {
    return Stream.concat(
            Stream.of(tx.row(row)),
            underFormerKey(row).map(tx::row).filter(it -> it.stored().isEmpty()).stream())
        .flatMap(it -> target.inFlight(it).stream());
  }

  /** The versions that this change set has replaced. */
  Stream<RowImage> replaced(RowImage row) {
    return replaced.getOrDefault(row.keyHash(), List.of()).stream()
        .map(it -> it.edit().isPatch() ? RowPatches.before(it) : it)
        .map(it -> tx.row(it).image());
  }

  /** The versions before this node's pending writes, as far as they are known. */
  Stream<RowImage> beforePending(RowImage row) {
    List<RowImage> versions = new ArrayList<>();
    ReplicaRow local = tx.row(row);
    if (local.pending().isPresent()) {
      Optional<RowImage> seen = target.seen(local);
      if (target.inserts(local, seen.filter(it -> !it.tombstone()).isPresent())) {
        versions.add(row.keyOnly());
      }
      target.ordered(local).filter(it -> !it.tombstone()).ifPresent(versions::add);
      seen.ifPresent(versions::add);
    }
    return versions.stream();
  }

  /** Both, then the versions before other writes that the change set's origin had not seen. */
  Stream<RowImage> all(RowImage row) {
    List<RowImage> versions =
        new ArrayList<>(Stream.concat(replaced(row), beforePending(row)).toList());
    window.moves().before(row, cause.base(), cause.file()).ifPresent(versions::add);
    if (window.insertedAt(row.keyHash(), cause.base(), cause.origin(), cause.file()) >= 0) {
      versions.add(row.keyOnly());
    }
    return versions.stream();
  }
}
