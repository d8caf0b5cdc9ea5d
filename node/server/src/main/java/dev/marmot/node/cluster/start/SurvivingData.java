package dev.marmot.node.cluster.start;

import com.google.protobuf.ByteString;
import dev.marmot.directory.StoppedDirectory;
import dev.marmot.node.replication.order.Completeness;
import dev.marmot.raft.LogId;
import dev.marmot.raft.ratis.disk.ForcedCluster;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.machine.store.StoppedReplica;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * What a forced recovery does differently for a database and a directory. Confined to one thread.
 */
interface SurvivingData extends ForcedCluster.Reader {
  long position();

  /** Whether only another node could make it usable. */
  boolean isUnusable();

  /** Call after the entries of all shards and of the order log. */
  Extent extent();

  /** Makes it belong to the new cluster. This is the last step. */
  void rename(String cluster);

  /**
   * Immutable.
   *
   * @param lastWhole the position before the first change that has not arrived whole, if any
   * @param givenUp changes after that
   * @param pending changes in the data that the order log does not have, if they are counted
   * @param incomplete some files that it was still copying
   */
  record Extent(OptionalLong lastWhole, int givenUp, long pending, List<String> incomplete) {}

  /**
   * That of {@code --db-path}.
   *
   * @param store opens the file
   */
  record Database(StoppedReplica file, Completeness changes, Supplier<SqliteReplicaStore> store)
      implements SurvivingData {
    @Override
    public long position() {
      return file.state().position();
    }

    @Override
    public boolean isUnusable() {
      return file.mustInstall();
    }

    @Override
    public void entry(LogId log, long term, long index, ByteString bytes) {
      changes.entry(log, term, index, bytes);
    }

    @Override
    public Extent extent() {
      return new Extent(
          changes.incomplete() ? OptionalLong.of(changes.last()) : OptionalLong.empty(),
          changes.lost(),
          file.pending(),
          List.of());
    }

    @Override
    public void rename(String cluster) {
      try (SqliteReplicaStore opened = store.get()) {
        opened.meta("cluster", cluster);
        opened.sync();
      }
    }
  }

  /** As the only server, a former primary continues with its files as they are. */
  record Directory(StoppedDirectory files) implements SurvivingData {
    @Override
    public long position() {
      return files.state().getPosition();
    }

    @Override
    public boolean isUnusable() {
      return files.state().getCuts() == 0;
    }

    @Override
    public void entry(LogId log, long term, long index, ByteString bytes) {
      files.entry(log, term, index, bytes);
    }

    @Override
    public Extent extent() {
      return new Extent(files.lastWhole(), files.lostCuts(), 0, files.incomplete());
    }

    @Override
    public void rename(String cluster) {
      // The files do not name their cluster.
    }
  }
}
