package dev.marmot.sqlite.machine;

import dev.marmot.proto.v1.TableChecksum;
import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.Plan.Action;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.mirror.WriterWindow;
import dev.marmot.sqlite.schema.NameIds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the migrations in a plan. A checksum counts only if no other node wrote its table after the
 * author took it; for that the newest writes of each table are kept in memory. Confined to the
 * applier thread.
 */
final class Migrations {
  /** By the id of the table, then by the origin's file: the position of the newest write. */
  private final Map<Long, Map<Long, Long>> writes = new HashMap<>();

  private final long file;
  private final boolean checks;
  private long knownSince;

  /**
   * @param file whose own checksums are not checked
   * @param checks false for a copy that lacks rows
   * @param position up to which nothing is known of the writes
   */
  Migrations(long file, boolean checks, long position) {
    this.file = file;
    this.checks = checks;
    this.knownSince = position;
  }

  /** A snapshot has brought unknown writes up to this position. */
  void installed(long position) {
    knownSince = position;
  }

  /** Notes the plan's writes and returns its migrations, usually none. Call for every plan. */
  List<Migration> of(Plan plan, WriterWindow window) {
    List<Migration> found = new ArrayList<>();
    for (Plan.Entry entry : plan.entries()) {
      for (Action action : entry.actions()) {
        ChangeSet changes = action.written().orElse(null);
        if (changes != null) {
          note(changes, entry.index());
          List<TableChecksum> sums =
              changes.checksums().stream().filter(sum -> counts(sum, changes, window)).toList();
          if (!changes.schema().isEmpty() || !sums.isEmpty()) {
            found.add(
                new Migration(
                    new OrderedSchema(
                        changes.schema(), changes.origin(), changes.base(), entry.index()),
                    sums,
                    changes.rows()));
          }
        }
      }
    }
    return found;
  }

  /** Call for the change sets that no plan shows: the parts of a large transaction. */
  void note(ChangeSet changes, long position) {
    String table = null;
    for (RowImage row : changes.rows()) {
      if (!row.table().equals(table)) {
        table = row.table();
        writes
            .computeIfAbsent(NameIds.table(row.shape()), id -> new HashMap<>())
            .put(changes.file(), position);
      }
    }
  }

  private boolean counts(TableChecksum sum, ChangeSet changes, WriterWindow window) {
    return checks
        && changes.file() != file
        && (changes.base() >= knownSince || !window.hasUnseen(changes))
        && writes.getOrDefault(sum.getTable(), Map.of()).entrySet().stream()
            .noneMatch(
                write -> write.getKey() != changes.file() && write.getValue() > changes.base());
  }
}
