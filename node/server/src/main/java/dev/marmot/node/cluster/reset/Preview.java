package dev.marmot.node.cluster.reset;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.ResetReply;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.apply.backup.RestorePlan;
import dev.marmot.sqlite.apply.backup.SchemaRestore;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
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

  /** What a reset would change in the file. */
  ResetReply changes() {
    Path copy = scratch.resolve("file.db");
    try {
      try {
        delete();
        Files.createDirectories(scratch);
        SqliteSnapshot cluster = fetch.into(scratch);
        for (String suffix : List.of("", "-wal")) {
          copy(beside(database, suffix), beside(copy, suffix));
        }
        return compare(copy, cluster);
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

  private ResetReply compare(Path copy, SqliteSnapshot cluster) {
    StoreOptions plain = options.ofPreview();
    Map<String, Long> rows;
    try (SqliteReplicaStore store = SqliteReplicaStore.open(copy, plain)) {
      rows = store.restore(cluster, true);
    }
    RestorePlan plan = SchemaRestore.plan(copy, cluster, options.excluded());
    ResetReply.Builder reply = ResetReply.newBuilder().addAllSchemaChanges(plan.changes());
    plan.rows(rows)
        .forEach((table, count) -> reply.addTablesBuilder().setTable(table).setRows(count));
    return reply.build();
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
