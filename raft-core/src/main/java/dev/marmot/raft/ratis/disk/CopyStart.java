package dev.marmot.raft.ratis.disk;

import dev.marmot.proto.v1.LogFloor;
import dev.marmot.raft.Floor;
import dev.marmot.shaded.ratis.server.protocol.TermIndex;
import dev.marmot.shaded.ratis.server.storage.FileInfo;
import dev.marmot.shaded.ratis.statemachine.SnapshotInfo;
import java.util.List;

/**
 * The floor of a log copy in the words of Raft. Immutable.
 *
 * @param term of the entry just below the floor
 */
public record CopyStart(long term, Floor floor) {
  /** The last entry that this copy does not need. */
  public TermIndex below() {
    return TermIndex.valueOf(term, floor.index() - 1);
  }

  /** What Ratis calls a snapshot: no files, just the index up to which the log may go. */
  public SnapshotInfo snapshot() {
    TermIndex below = below();
    return new SnapshotInfo() {
      @Override
      public TermIndex getTermIndex() {
        return below;
      }

      @Override
      public List<FileInfo> getFiles() {
        return List.of();
      }
    };
  }

  public LogFloor toProto() {
    return LogFloor.newBuilder()
        .setFormat(1)
        .setTerm(term)
        .setIndex(floor.index())
        .setPosition(floor.position())
        .setAhead(floor.ahead())
        .build();
  }

  public static CopyStart of(LogFloor proto) {
    return new CopyStart(
        proto.getTerm(), new Floor(proto.getIndex(), proto.getPosition(), proto.getAhead()));
  }
}
