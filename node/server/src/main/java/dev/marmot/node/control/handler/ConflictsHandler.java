package dev.marmot.node.control.handler;

import com.google.common.base.Suppliers;
import dev.marmot.node.common.calls.Limits;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.failover.primary.WriteAccess.View;
import dev.marmot.node.failover.primary.WriterRole;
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
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.machine.store.ConflictRestore;
import dev.marmot.sqlite.machine.store.ConflictRestore.Restored;
import dev.marmot.sqlite.machine.store.ConflictRetention.Usage;
import dev.marmot.sqlite.machine.store.ConflictUnits;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.machine.store.UnitRestore;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Shows the conflict log, and restores its entries. Immutable.
 *
 * @param readOnly says why this node accepts no writes now, and what to do
 */
record ConflictsHandler(SqliteReplicaStore store, int self, Supplier<Optional<String>> readOnly) {
  /** A page is cut short when its values are large. */
  static final int PAGE_BYTES = 4 << 20;

  ConflictsHandler(NodeParts node) {
    this(node.store(), node.config().self().value(), () -> readOnly(node));
  }

  private static Optional<String> readOnly(NodeParts node) {
    View view = node.primaries().view();
    boolean standbysWrite = node.replicator().state().writers().standbyWrites();
    if (view.role() == WriterRole.WRITER || view.serving() || standbysWrite) {
      return PrimaryHandler.obstacle(node).map(why -> "this node " + why);
    }
    return Optional.of(
        view.primary()
            .filter(primary -> !primary.equals(node.config().self()))
            .map(
                "this node is a standby; restore it on the primary, %s, which lists it under an id of its own"
                    ::formatted)
            .orElse("no primary accepts writes now; try again when `marmot status` names one"));
  }

  ConflictsReply page(ConflictsRequest request) {
    int limit = Limits.page(request.getAfter(), request.getLimit());
    if (request.getBefore() < 0 || (request.getBefore() > 0 && request.getAfter() > 0)) {
      throw ClusterFaults.invalid("before: must be the id of an entry, and excludes after");
    }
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
          if (reply.getConflictsCount() >= limit || bytes[0] >= PAGE_BYTES) {
            reply.setMore(true);
            return false;
          }
          ConflictEntry entry = entry(logged, new ColumnText(charset));
          reply.addConflicts(entry);
          listed.add(logged.conflict());
          bytes[0] += entry.getSerializedSize();
          return true;
        };
    if (request.getBefore() > 0) {
      store.kept().conflictsBefore(request.getBefore(), archived, collect);
    } else if (archived) {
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
      if (request.getPreview()) {
        preview(conflict, entry, new ColumnText(charset));
      } else if (request.getPresent()) {
        store
            .kept()
            .present(conflict.losing())
            .ifPresent(row -> entry.addAllPresent(new ColumnText(charset).values(row)));
      }
      if (request.getDependents() && conflict.isDisplaced()) {
        entry.setDependents(units.get().dependents(conflict));
      }
    }
  }

  private void preview(Conflict conflict, ConflictEntry.Builder entry, ColumnText text) {
    ConflictRestore.Preview preview = store.kept().restore(self).preview(conflict);
    preview.present().ifPresent(row -> entry.addAllPresent(text.values(row)));
    entry
        .getPreviewBuilder()
        .setRowExists(preview.present().isPresent())
        .setVersion(preview.version())
        .setObstacle(preview.obstacle().or(readOnly).orElse(""));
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
    String cannot = "cannot restore conflict " + id + ": ";
    Conflict conflict =
        store
            .kept()
            .conflict(id, request.getArchived())
            .orElseThrow(
                () ->
                    ClusterFaults.invalid(
                        "cannot write the row again: there is no conflict %d on this node; each node has its own ids, see `marmot conflicts`"
                            .formatted(id)));
    Optional<String> refusal = readOnly.get();
    if (refusal.isPresent()) {
      throw new ControlException(Kind.FORBIDDEN, cannot + refusal.get());
    }
    try {
      return request.getUnderWinner() || !request.getSet().isEmpty()
          ? restoreUnit(request, conflict)
          : restoreRow(request, conflict);
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, cannot + e.getMessage(), e);
    }
  }

  private RestoreConflictReply restoreRow(RestoreConflictRequest request, Conflict conflict) {
    Optional<String> version = Optional.of(request.getVersion()).filter(it -> !it.isEmpty());
    Restored<Optional<RowImage>> restored;
    try {
      restored = store.kept().restore(self).row(conflict, request.getSafe(), version);
    } catch (SqliteReplicationException e) {
      if (conflict.reason() != Conflict.Reason.DISPLACED
          || !store.kept().collides(conflict.losing())) {
        throw e;
      }
      throw new ControlException(
          Kind.FAILED,
          "cannot restore conflict %1$d: another row has its UNIQUE value; run `marmot conflicts restore %1$d` with --under-winner or --set COLUMN=VALUE"
              .formatted(request.getId()),
          e);
    }
    ColumnText text = new ColumnText(store.charset());
    return RestoreConflictReply.newBuilder()
        .setTable(conflict.losing().table())
        .addAllKey(text.key(conflict.losing()))
        .addAllReplaced(restored.result().map(text::values).orElse(List.of()))
        .addAllLogged(restored.logged())
        .build();
  }

  private RestoreConflictReply restoreUnit(RestoreConflictRequest request, Conflict conflict) {
    if (request.getUnderWinner() && !request.getSet().isEmpty()) {
      throw new IllegalArgumentException("give either --under-winner or --set");
    }
    if (!request.getVersion().isEmpty()) {
      throw new IllegalArgumentException(
          "a version describes one row; omit it with underWinner or set");
    }
    if (!conflict.isDisplaced()
        && (conflict.reason() != Conflict.Reason.DROPPED || request.getUnderWinner())) {
      throw new IllegalArgumentException(
          "--under-winner and --set need a DISPLACED or INSERTED_TWICE entry, or --set a DROPPED one; see `marmot conflicts`");
    }
    Restored<UnitRestore.Result> restored =
        store.kept().restore(self).unit(conflict, values(request.getSet()));
    UnitRestore.Result result = restored.result();
    return RestoreConflictReply.newBuilder()
        .setTable(result.parent().table())
        .addAllKey(new ColumnText(store.charset()).key(result.parent()))
        .setDependents(result.dependents().size())
        .setDependentsLeft(result.left())
        .addAllLogged(restored.logged())
        .build();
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
            .setReason(conflict.reason().name())
            .setByRestore(conflict.isByRestore());
    if (!conflict.isByRestore()) {
      conflict.now().ifPresent(row -> entry.addAllNewKey(text.key(row)));
    }
    return entry.build();
  }
}
