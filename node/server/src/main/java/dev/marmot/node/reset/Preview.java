package dev.marmot.node.reset;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.DifferingRows;
import dev.marmot.proto.v1.ResetReply;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.backup.RestorePlan;
import dev.marmot.sqlite.backup.SchemaRestore;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Compares what is in the place of this node's file with a snapshot of another node. Confined to
 * one thread.
 *
 * <p>Both are copies: this process must not open a file again whose former content it still has
 * open.
 */
public final class Preview {
  private final Path database;
  private final Path scratch;
  private final StoreOptions options;
  private final Fetch fetch;

  /** Brings a snapshot of any other node into a directory. */
  @FunctionalInterface
  public interface Fetch {
    SqliteSnapshot into(Path directory) throws IOException, InterruptedException;
  }

  /**
   * @param scratch a directory that is there for this alone, and is removed afterwards
   * @param options of this node's store
   */
  public Preview(Path database, Path scratch, StoreOptions options, Fetch fetch) {
    this.database = database;
    this.scratch = scratch;
    this.options = options;
    this.fetch = fetch;
  }

  /** What a reset would change: in the cluster if the file wins, otherwise in the file. */
  ResetReply changes(boolean toFile) {
    Path copy = scratch.resolve("file.db");
    try {
      try {
        delete();
        Files.createDirectories(scratch);
        SqliteSnapshot cluster = fetch.into(scratch);
        for (String suffix : List.of("", "-wal")) {
          copy(beside(database, suffix), beside(copy, suffix));
        }
        if (!toFile) {
          return compare(copy, cluster);
        }
        open(copy).close(); // merges the write-ahead log, and adds Marmot's tables
        return compare(cluster.path(), SqliteSnapshot.ofCopy(copy));
      } finally {
        delete();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ControlException(Kind.UNAVAILABLE, "cannot compare: this node is stopping", e);
    }
  }

  private ResetReply compare(Path loser, SqliteSnapshot winner) {
    Map<String, Long> rows;
    try (SqliteReplicaStore store = open(loser)) {
      rows = store.restore(winner, true);
    }
    ResetReply.Builder reply = ResetReply.newBuilder();
    if (options.schema().isPresent()) { // otherwise each node keeps its own schema
      RestorePlan plan = SchemaRestore.plan(loser, winner, options.excluded());
      reply.addAllSchemaChanges(plan.changes());
      rows = plan.rows(rows);
    }
    rows.forEach(
        (table, count) ->
            reply.addTables(DifferingRows.newBuilder().setTable(table).setRows(count)));
    return reply.build();
  }

  private SqliteReplicaStore open(Path file) {
    return SqliteReplicaStore.open(
        file, StoreOptions.defaults(options.name() + "-preview").withExcluded(options.excluded()));
  }

  private static Path beside(Path file, String suffix) {
    return file.resolveSibling(file.getFileName() + suffix);
  }

  private static void copy(Path from, Path to) throws IOException {
    try {
      Files.copy(from, to);
    } catch (NoSuchFileException e) {
      if (!from.toString().endsWith("-wal")) {
        throw e;
      }
    }
  }

  private void delete() throws IOException {
    if (Files.exists(scratch)) {
      FileTrees.delete(scratch);
    }
  }
}
