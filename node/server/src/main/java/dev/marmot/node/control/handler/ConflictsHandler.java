package dev.marmot.node.control.handler;

import com.google.common.base.Suppliers;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.Limits;
import dev.marmot.proto.v1.ConflictArchiveStatus;
import dev.marmot.proto.v1.ConflictEntry;
import dev.marmot.proto.v1.ConflictsReply;
import dev.marmot.proto.v1.ConflictsRequest;
import dev.marmot.proto.v1.DismissConflictsReply;
import dev.marmot.proto.v1.DismissConflictsRequest;
import dev.marmot.proto.v1.RestoreConflictReply;
import dev.marmot.proto.v1.RestoreConflictRequest;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.KeptCounts;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.db.SqliteReplicationException;
import dev.marmot.sqlite.store.ConflictRetention.Usage;
import dev.marmot.sqlite.store.ConflictUnits;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import dev.marmot.sqlite.store.UnitRestore;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Shows the conflict log. Immutable. */
record ConflictsHandler(SqliteReplicaStore store) {
  /** A page is cut short when its values are large. */
  static final int PAGE_BYTES = 4 << 20;

  ConflictsReply page(ConflictsRequest request) {
    int limit = Limits.page(request.getAfter(), request.getLimit());
    checkReason(request.getReason());
    Charset charset = store.charset();
    KeptCounts counts = store.kept().counts();
    Usage archive = store.kept().archiveUsage();
    boolean archived = request.getArchived();
    ConflictsReply.Builder reply =
        ConflictsReply.newBuilder()
            .setTotal(archived ? archive.entries() : counts.conflicts())
            .setNewestId(archived ? archive.newestId() : counts.newestConflict())
            .setArchived(archive.entries());
    List<Conflict> listed = new ArrayList<>();
    int[] bytes = {0};
    Predicate<LoggedConflict> collect =
        logged -> {
          if (!wanted(request, logged.conflict())) {
            return true;
          }
          ConflictEntry entry = entry(logged, new ColumnText(charset));
          reply.addConflicts(entry);
          listed.add(logged.conflict());
          bytes[0] += entry.getSerializedSize();
          return reply.getConflictsCount() < limit && bytes[0] < PAGE_BYTES;
        };
    if (archived) {
      store.kept().archivedConflicts(request.getAfter(), collect);
    } else {
      store.kept().conflicts(request.getAfter(), collect);
    }
    describe(request, listed, reply);
    return reply.build();
  }

  private void describe(
      ConflictsRequest request, List<Conflict> listed, ConflictsReply.Builder reply) {
    Charset charset = store.charset();
    Supplier<ConflictUnits> units =
        Suppliers.memoize(() -> store.kept().units(request.getArchived()));
    for (int i = 0; i < listed.size(); i++) {
      ConflictEntry.Builder entry = reply.getConflictsBuilder(i);
      Conflict conflict = listed.get(i);
      if (request.getPresent()) {
        store
            .kept()
            .present(conflict.losing())
            .ifPresent(row -> entry.addAllPresent(new ColumnText(charset).values(row)));
      }
      if (request.getDependents() && conflict.reason() == Conflict.Reason.DISPLACED) {
        entry.setDependents(units.get().dependents(conflict));
      }
    }
  }

  static ConflictArchiveStatus archive(SqliteReplicaStore store) {
    Usage usage = store.kept().archiveUsage();
    return ConflictArchiveStatus.newBuilder()
        .setEntries(usage.entries())
        .setBytes(usage.bytes())
        .setMaxBytes(usage.maxBytes())
        .setEvicted(usage.evicted())
        .setDiscarded(usage.discarded())
        .build();
  }

  private static void checkReason(String reason) {
    List<Conflict.Reason> all = List.of(Conflict.Reason.values());
    if (all.stream().noneMatch(known -> fits(reason, known.name()))) {
      throw new ControlException(
          Kind.INVALID, "reason: must be one of %s (got %s)".formatted(all, reason));
    }
  }

  private static boolean wanted(ConflictsRequest request, Conflict conflict) {
    return fits(request.getTable(), conflict.losing().table())
        && fits(request.getReason(), conflict.reason().name())
        && (request.getOrigin() == 0 || request.getOrigin() == conflict.losingOrigin());
  }

  /** An empty filter lets everything through. */
  static boolean fits(String filter, String name) {
    return filter.isEmpty() || filter.equalsIgnoreCase(name);
  }

  /** An operator wants the row that lost. */
  RestoreConflictReply restore(RestoreConflictRequest request) {
    long id = request.getId();
    Supplier<ControlException> none =
        () ->
            ClusterFaults.invalid(
                "cannot write the row again: there is no conflict %d on this node; each node has its own ids, see `marmot conflicts`"
                    .formatted(id));
    Conflict conflict = store.kept().conflict(id, request.getArchived()).orElseThrow(none);
    if (request.getUnderWinner() || !request.getSet().isEmpty()) {
      return restoreUnit(request, conflict);
    }
    if (request.getSafe()) {
      checkParents(id, conflict);
    }

    Optional<RowImage> replaced = store.kept().present(conflict.losing());
    RowImage row = putBack(request, conflict).orElseThrow(none);
    ColumnText text = new ColumnText(store.charset());
    return RestoreConflictReply.newBuilder()
        .setTable(row.table())
        .addAllKey(text.key(row))
        .addAllReplaced(replaced.map(text::values).orElse(List.of()))
        .build();
  }

  private Optional<RowImage> putBack(RestoreConflictRequest request, Conflict conflict) {
    long id = request.getId();
    try {
      return request.getArchived() ? store.kept().putBackArchived(id) : store.kept().putBack(id);
    } catch (SqliteReplicationException e) {
      if (conflict.reason() != Conflict.Reason.DISPLACED
          || !store.kept().collides(conflict.losing())) {
        throw e;
      }
      throw new ControlException(
          Kind.FAILED,
          "cannot restore conflict %1$d: another row has its UNIQUE value; run `marmot conflicts restore %1$d` with --under-winner or --set COLUMN=VALUE"
              .formatted(id),
          e);
    }
  }

  private RestoreConflictReply restoreUnit(RestoreConflictRequest request, Conflict conflict) {
    String cannot = "cannot restore conflict " + request.getId() + ": ";
    if (request.getUnderWinner() && !request.getSet().isEmpty()) {
      throw ClusterFaults.invalid(cannot + "give either --under-winner or --set");
    }
    if (conflict.reason() != Conflict.Reason.DISPLACED) {
      throw ClusterFaults.invalid(
          cannot
              + "--under-winner and --set need a DISPLACED entry; see `marmot conflicts --reason DISPLACED`");
    }
    try {
      UnitRestore.Result result = store.kept().putBackUnit(conflict, values(request.getSet()));
      return RestoreConflictReply.newBuilder()
          .setTable(result.parent().table())
          .addAllKey(new ColumnText(store.charset()).key(result.parent()))
          .setDependents(result.dependents().size())
          .setDependentsLeft(result.left())
          .build();
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, cannot + e.getMessage(), e);
    }
  }

  /** A value is text, which its column's affinity converts. The quotes of a listing are dropped. */
  private Map<String, SqliteValue> values(String lines) {
    Map<String, SqliteValue> values = new LinkedHashMap<>();
    for (String line : lines.lines().toList()) {
      String[] sides = line.split("=", 2);
      if (sides.length < 2) {
        throw new IllegalArgumentException("--set needs COLUMN=VALUE (got " + line + ")");
      }
      String value = sides[1].strip();
      String text =
          value.matches("'.*'") ? value.substring(1, value.length() - 1).replace("''", "'") : value;
      values.put(
          sides[0].strip(),
          value.equalsIgnoreCase("NULL")
              ? SqliteValue.Null.NULL
              : new SqliteValue.Text(text.getBytes(store.charset())));
    }
    return values;
  }

  DismissConflictsReply dismiss(DismissConflictsRequest request) {
    return DismissConflictsReply.newBuilder()
        .setDismissed(store.kept().removedRows().dismiss(request.getTable()))
        .build();
  }

  private void checkParents(long id, Conflict conflict) {
    String cannot =
        "cannot restore conflict %d: %s; insert its values as a new row with SQL, or repeat with --force";
    if (conflict.reason() == Conflict.Reason.ORPHANED) {
      throw ClusterFaults.invalid(
          cannot.formatted(
              id, "the row that it references has lost, and another row may have that key"));
    }
    boolean otherRow =
        conflict.reason() == Conflict.Reason.INSERTED_TWICE
            || conflict.reason() == Conflict.Reason.RENUMBERED;
    List<String> children = otherRow ? store.kept().referencing(conflict.losing()) : List.of();
    if (!children.isEmpty()) {
      throw ClusterFaults.invalid(
          cannot.formatted(
              id,
              "another row has its key, and would pass its rows in %s to this one"
                  .formatted(String.join(", ", children))));
    }
  }

  static ConflictEntry entry(LoggedConflict logged, ColumnText text) {
    Conflict conflict = logged.conflict();
    ConflictEntry.Builder entry =
        ConflictEntry.newBuilder()
            .setId(logged.id())
            .setTimeMillis(logged.timeMillis())
            .setTable(conflict.losing().table())
            .addAllKey(text.key(conflict.losing()))
            .addAllLosing(text.values(conflict.losing()))
            .setLosingOrigin(conflict.losingOrigin())
            .setWinningOrigin(conflict.winningOrigin())
            .setPosition(conflict.position())
            .setTombstone(conflict.losing().tombstone())
            .addAllLostColumns(conflict.lostColumns())
            .setReason(conflict.reason().name());
    conflict.now().ifPresent(row -> entry.addAllNewKey(text.key(row)));
    return entry.build();
  }
}
