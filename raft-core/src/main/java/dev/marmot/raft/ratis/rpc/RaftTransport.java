package dev.marmot.raft.ratis.rpc;

import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.ratis.peer.AddressBook;
import dev.marmot.raft.ratis.peer.PeerService;
import dev.marmot.shaded.ratis.conf.Parameters;
import dev.marmot.shaded.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import dev.marmot.shaded.ratis.protocol.RaftGroupId;
import dev.marmot.shaded.ratis.rpc.RpcType;
import dev.marmot.shaded.ratis.server.RaftServer;
import dev.marmot.shaded.ratis.server.RaftServerRpc;
import dev.marmot.shaded.ratis.server.ServerFactory;
import dev.marmot.shaded.ratis.server.leader.FollowerInfo;
import dev.marmot.shaded.ratis.server.leader.LeaderState;
import dev.marmot.shaded.ratis.server.leader.LogAppender;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** Names this transport to Ratis, which makes it by its name. Stateless. */
public final class RaftTransport implements RpcType {
  private static final String PORT = "marmot.raft.port";

  /**
   * Where a server takes part. Immutable.
   *
   * @param service answers there
   * @param followers takes what leaders send
   */
  public record Port(
      PeerIdentity identity,
      String host,
      int port,
      PeerService service,
      Followers followers,
      AddressBook book) {}

  /** Takes the messages of leaders, on threads that must not wait. */
  public interface Followers {
    CompletableFuture<AppendEntriesReplyProto> append(
        RaftServer server, AppendEntriesRequestProto request) throws IOException;

    /** A leader has said that a log rests, and this node's copy agrees. */
    void rests(RaftGroupId group, NodeId leader, long committed);

    /** A member has closed its connection: if it leads, it has probably ended. */
    void hungUp(NodeId member);
  }

  /** What the server is to be built with. */
  public static Parameters parameters(Port port) {
    Parameters parameters = new Parameters();
    parameters.put(PORT, port, Port.class);
    return parameters;
  }

  /**
   * Tells the followers of a log at once that more of it is committed; does nothing where another
   * server leads it. Ratis commits after it has told the transport of a follower's answer, so
   * otherwise whoever answered first would hear of it with the next entry or heartbeat.
   */
  public static void committed(RaftServer server, RaftGroupId group) {
    if (server.getServerRpc() instanceof RaftRpc rpc) {
      rpc.committed(group);
    }
  }

  @Override
  public String name() {
    return RaftTransport.class.getName();
  }

  @Override
  public ServerFactory newFactory(Parameters parameters) {
    Port port = parameters.getNonNull(PORT, Port.class);
    return new ServerFactory() {
      @Override
      public RpcType getRpcType() {
        return RaftTransport.this;
      }

      @Override
      public RaftServerRpc newRaftServerRpc(RaftServer server) {
        return new RaftRpc(server, port);
      }

      @Override
      public LogAppender newLogAppender(
          RaftServer.Division division, LeaderState state, FollowerInfo follower) {
        return new FollowerAppender(division, state, follower);
      }
    };
  }
}
