package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.KnownRows;
import dev.marmot.sqlite.apply.snapshot.CarriedHistory;
import dev.marmot.sqlite.apply.snapshot.CopyKind;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.file.content.InitialContent;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Waiting;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.LongConsumer;

/**
 * Copies a file whose tables merge, so that the copy becomes its mirror. Nothing may be applied to
 * the file meanwhile. The caller owns the copy. Thread-safe.
 */
public final class MirrorSource {
  private final CurrentFile file;
  private final SchemaView schema;

  MirrorSource(CurrentFile file, SchemaView schema) {
    this.file = file;
    this.schema = schema;
  }

  /** A copy with every ordered row and the whole history; empty if the file does not have them. */
  public Optional<Path> exact() {
    return exact(Optional.empty());
  }

  /** The same with the rows of a new cluster's file; empty unless this process has read them. */
  public Optional<Path> first(InitialContent content) {
    try (Connection moment = content.takeMoment().orElse(null)) {
      return moment == null ? Optional.empty() : exact(Optional.of(moment));
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("end the first reading", e);
    }
  }

  private Optional<Path> exact(Optional<Connection> first) {
    if (!schema.isOrdered()
        || !schema.uncertain().isEmpty()
        || !file.sides().status().read("read the writers", CarriedHistory::isComplete)) {
      return Optional.empty();
    }
    try (StagedReplica copy = file.get().stage(new CopyKind(CopyKind.Use.MIRROR, first))) {
      return copy.unknown().isEmpty() ? Optional.of(seal(copy)) : Optional.empty();
    }
  }

  /**
   * A copy in which the unknown rows are estimated.
   *
   * @param estimated is given the hashes of their keys
   */
  public Path estimated(KnownRows known, LongConsumer estimated) {
    CopyKind seed = new CopyKind(CopyKind.Use.SEED, Optional.empty(), known, estimated);
    try (StagedReplica copy = file.get().stage(seed)) {
      return seal(copy);
    }
  }

  private static Path seal(StagedReplica copy) {
    return SqliteSnapshot.of(copy.seal()).path();
  }

  /** Frees the history that a joiner's file has from its snapshot. Call once there is a mirror. */
  public void forgetHistory() {
    String what = "remove the snapshot's history";
    file.unmoved(
        () ->
            file.sides()
                .status()
                .read(
                    what,
                    in ->
                        CarriedHistory.position(in) >= 0
                            && Waiting.immediately(
                                in,
                                what,
                                () -> {
                                  CarriedHistory.forget(in);
                                  return true;
                                })));
  }
}
