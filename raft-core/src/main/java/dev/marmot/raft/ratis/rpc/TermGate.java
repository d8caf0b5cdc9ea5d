package dev.marmot.raft.ratis.rpc;

import dev.marmot.shaded.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import java.io.IOException;

/**
 * Keeps the term of one log from changing while entries are put into it. Thread-safe.
 *
 * <p>Ratis (3.3.0) checks the term of an append under its lock, and appends after it has given that
 * back. In between, a vote could be given without regard to entries that are then acknowledged; or
 * a new leader's entries could come, which those of the former one then replace. Raft takes each
 * message for one step (Ongaro and Ousterhout 2014, figure 2).
 */
final class TermGate {
  /** The newest term of a leader whose message has passed. */
  private volatile long term = -1;

  /** Hands a message to Ratis. */
  interface Handing<T> {
    T result() throws IOException;
  }

  /** A heartbeat of the known term changes nothing, and must not wait behind entries. */
  <T> T append(AppendEntriesRequestProto request, Handing<T> ratis) throws IOException {
    if (request.getEntriesCount() == 0 && request.getLeaderTerm() == term) {
      return ratis.result();
    }
    return alone(
        () -> {
          T answer = ratis.result();
          term = Math.max(term, request.getLeaderTerm());
          return answer;
        });
  }

  /** Any other message that may bring a new term. */
  synchronized <T> T alone(Handing<T> ratis) throws IOException {
    return ratis.result();
  }
}
