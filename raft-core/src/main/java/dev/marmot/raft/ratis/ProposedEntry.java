package dev.marmot.raft.ratis;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.shaded.ratis.protocol.Message;

/**
 * An entry on its way into the local log; remembers whether it got there. Thread-safe.
 *
 * <p>Ratis answers "not leader" both to what it never took and to what it appended before it lost
 * leadership. Only the state machine, asked before each append, can tell the two apart.
 */
final class ProposedEntry implements Message {
  private final ByteString content;
  private volatile boolean appended;

  ProposedEntry(ByteString entry) {
    content = UnsafeByteOperations.unsafeWrap(entry.toByteArray());
  }

  @Override
  public ByteString getContent() {
    return content;
  }

  void markAppended() {
    appended = true;
  }

  boolean mayBeAppended() {
    return appended;
  }
}
