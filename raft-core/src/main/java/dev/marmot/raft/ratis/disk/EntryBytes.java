package dev.marmot.raft.ratis.disk;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.raft.ratis.MemberCalls;
import dev.marmot.shaded.ratis.proto.RaftProtos.LogEntryProto;

/** The bytes that an entry of a Raft log carries. Stateless. */
public final class EntryBytes {
  /** The largest message between nodes: a batch of log entries, or a call. */
  public static final int MAX_MESSAGE = 16 << 20;

  /** An entry without meaning, for nobody: see {@link MemberCalls}. */
  public static final ByteString NUDGE = ByteString.copyFromUtf8("marmot-nudge-6f1d0b52e7a94c38");

  private EntryBytes() {}

  public static ByteString of(LogEntryProto entry) {
    return UnsafeByteOperations.unsafeWrap(
        entry.getStateMachineLogEntry().getLogData().toByteArray());
  }
}
