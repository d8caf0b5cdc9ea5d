package dev.marmot.raft.ratis;

import com.google.protobuf.ByteString;
import dev.marmot.raft.LogId;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.shaded.ratis.proto.RaftProtos.LogEntryProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.MetadataProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.RaftConfigurationProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import dev.marmot.shaded.ratis.protocol.ClientId;
import dev.marmot.shaded.ratis.protocol.RaftPeer;
import dev.marmot.shaded.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/** Writes the files of a raft log as Ratis does, with contents of the test's choice. Stateless. */
public final class CraftedLog {
  static final long PREALLOCATED = 64 << 10;

  /** Fixed, so that the bytes of an entry and its checksum are the same in every run. */
  private static final ClientId CLIENT = ClientId.valueOf(new UUID(1, 1));

  private CraftedLog() {}

  /** A log whose node has voted in a term and holds these entries, none of them committed. */
  static void write(Path node, String cluster, LogId log, long term, LogEntryProto... entries)
      throws IOException {
    Path group = node.resolve(new RaftNames(cluster).groupId(log).getUuid().toString());
    Path current = Files.createDirectories(group.resolve("current"));
    Files.createDirectories(group.resolve("sm"));
    Files.writeString(current.resolve("raft-meta"), "term=" + term + "\nvotedFor=\n");
    if (entries.length > 0) {
      segment(current.resolve("log_inprogress_0"), List.of(entries));
    }
  }

  public static void segment(Path file, List<LogEntryProto> entries) throws IOException {
    try (SegmentedRaftLogOutputStream out =
        new SegmentedRaftLogOutputStream(
            file.toFile(), false, 1 << 20, PREALLOCATED, ByteBuffer.allocateDirect(1 << 20))) {
      for (LogEntryProto entry : entries) {
        out.write(entry);
      }
      out.flush();
    }
  }

  static LogEntryProto members(long term, long index, List<RaftPeer> peers) {
    RaftConfigurationProto.Builder members = RaftConfigurationProto.newBuilder();
    peers.forEach(peer -> members.addPeers(peer.getRaftPeerProto()));
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setConfigurationEntry(members)
        .build();
  }

  public static LogEntryProto data(long term, long index, byte[] bytes) {
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setStateMachineLogEntry(
            StateMachineLogEntryProto.newBuilder()
                .setClientId(CLIENT.toByteString())
                .setCallId(index)
                .setLogData(ByteString.copyFrom(bytes)))
        .build();
  }

  static LogEntryProto metadata(long term, long index, long committed) {
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setMetadataEntry(MetadataProto.newBuilder().setCommitIndex(committed))
        .build();
  }
}
