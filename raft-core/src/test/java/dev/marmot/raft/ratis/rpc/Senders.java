package dev.marmot.raft.ratis.rpc;

import dev.marmot.shaded.ratis.server.leader.LogAppender;
import java.io.IOException;

/** Reaches what the senders keep to their package. Stateless. */
public final class Senders {
  private Senders() {}

  /** As when it cannot read the entries that are next. */
  public static void fail(LogAppender sender) {
    ((FollowerAppender) sender)
        .attempt(
            () -> {
              throw new IOException("a planted failure");
            });
  }
}
