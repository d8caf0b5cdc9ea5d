package dev.marmot.raft;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletionStage;

/** Answers one kind of call from other nodes. Called on a transport thread: must not block. */
@FunctionalInterface
public interface PeerHandler {
  CompletionStage<ByteString> handle(ByteString request);

  /** Who is answered. */
  default Audience audience() {
    return Audience.MEMBERS;
  }

  /** The same for another audience. */
  default PeerHandler to(Audience others) {
    PeerHandler handler = this;
    return new PeerHandler() {
      @Override
      public CompletionStage<ByteString> handle(ByteString request) {
        return handler.handle(request);
      }

      @Override
      public Audience audience() {
        return others;
      }
    };
  }
}
