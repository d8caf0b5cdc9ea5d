package dev.marmot.sqlite.capture;

import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.proto.v1.TableChecksum;
import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.file.codec.SchemaCodec;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.state.Checksums;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What a capture says of the schema: the pending changes that are due, and the checksums of the
 * tables that they rewrote. Confined to the origin thread.
 */
final class OutgoingSchema {
  private final Connection connection;
  private final Query pending;
  private final Set<Long> noted = new HashSet<>();
  private final Set<Long> unchecked = new HashSet<>();
  private long version;
  private boolean hasPending;
  private List<SchemaPart> due = List.of();

  OutgoingSchema(Connection connection) throws SQLException {
    this.connection = connection;
    this.pending =
        new Query(connection, "SELECT content FROM main.__marmot_schema_change ORDER BY id");
  }

  /**
   * Begins a capture. Only the newest change can wait for rows: these are read in the columns that
   * all changes together have made.
   *
   * @param afterSeq newest row of the change log that is captured already
   * @return the limits of this capture
   */
  CaptureLimits begin(long afterSeq, CaptureLimits limits) throws SQLException {
    List<SchemaPart> parts = new ArrayList<>();
    pending.forEach(row -> parts.add(SchemaCodec.part(row.bytes(0))));
    hasPending = !parts.isEmpty();
    long rowsFirst = parts.isEmpty() ? 0 : parts.get(parts.size() - 1).getAfterSeq();
    boolean withheld = rowsFirst > afterSeq;
    due = withheld ? parts.subList(0, parts.size() - 1) : parts;
    noted.retainAll(parts.stream().map(SchemaPart::getId).toList());
    for (SchemaPart part : due) {
      if (noted.add(part.getId())) {
        unchecked.addAll(part.getRewrittenList());
        version = FileSchema.versionWith(part.getBase(), part.getId());
      }
    }
    return withheld ? limits.upTo(Math.min(limits.maxSeq(), rowsFirst)) : limits;
  }

  /** Whether the file has no schema change that rows must accompany. */
  boolean isSettled() {
    return !hasPending && unchecked.isEmpty();
  }

  /** Oldest first. */
  List<SchemaPart> changes() {
    return due;
  }

  /**
   * For a capture that has reached the end of the change log, in its read transaction.
   *
   * @param known empty unless the file's rows are exactly what the order log will make of them
   */
  List<TableChecksum> checksums(Optional<FileSchema> known) throws SQLException {
    List<TableChecksum> sums = new ArrayList<>();
    // Another version means that another node's change came in between.
    if (known.isPresent() && known.get().version() == version) {
      for (long id : unchecked) {
        MigratedTable table = known.get().tables().get(id);
        if (table != null) {
          sums.add(Checksums.of(connection, known.get(), table));
        }
      }
    }
    unchecked.clear();
    return sums;
  }
}
