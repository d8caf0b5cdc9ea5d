package dev.marmot.raft.ratis;

import dev.marmot.raft.LogId;
import dev.marmot.raft.NetworkFaults;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftOptions;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.raft.ratis.peer.AddressBook;
import dev.marmot.raft.ratis.peer.PeerService;
import dev.marmot.raft.ratis.rpc.RaftTransport;
import dev.marmot.shaded.ratis.protocol.ClientId;
import dev.marmot.shaded.ratis.protocol.GroupManagementRequest;
import dev.marmot.shaded.ratis.protocol.RaftClientReply;
import dev.marmot.shaded.ratis.protocol.RaftGroup;
import dev.marmot.shaded.ratis.protocol.RaftGroupId;
import dev.marmot.shaded.ratis.protocol.RaftPeer;
import dev.marmot.shaded.ratis.protocol.RaftPeerId;
import dev.marmot.shaded.ratis.server.RaftServer;
import dev.marmot.shaded.ratis.server.storage.RaftStorage;
import dev.marmot.shaded.ratis.util.ExitUtils;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;

/** Builds and checks servers of Ratis. Stateless. */
final class RatisServers {
  private RatisServers() {}

  /** A server with the logs on disk, not yet on the network. */
  static RaftServer build(
      RaftOptions options,
      RaftPeerId self,
      RaftNames groups,
      LogCopies copies,
      PeerService service,
      AddressBook book)
      throws IOException {
    keepProcessAlive();
    RaftTransport.Port port =
        new RaftTransport.Port(
            options.identity(),
            options.bindHost(),
            options.bindPort(),
            service,
            new LeaderMessages(groups, copies),
            book);
    RaftServer server =
        RaftServer.newBuilder()
            .setServerId(self)
            .setProperties(RatisOptions.properties(options))
            .setParameters(RaftTransport.parameters(port))
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setStateMachineRegistry(copies::open)
            .build();
    // Addresses of today come first: the ones on disk are those of the first start.
    server
        .getServerRpc()
        .addRaftPeers(
            founders(options, Set.of()).stream()
                .filter(peer -> !peer.getId().equals(self))
                .toList());
    return server;
  }

  /**
   * Creates the logs that do not exist.
   *
   * @param members of the new logs; none when this node waits to be added
   */
  static void createMissing(
      RaftServer server, RaftNames groups, List<LogId> logs, List<RaftPeer> members)
      throws IOException {
    Set<RaftGroupId> present = new HashSet<>();
    server.getGroupIds().forEach(present::add);
    ClientId client = ClientId.randomId();
    for (LogId log : logs) {
      if (!present.contains(groups.groupId(log))) {
        RaftGroup group = RaftGroup.valueOf(groups.groupId(log), members);
        GroupManagementRequest request =
            GroupManagementRequest.newAdd(client, server.getId(), log.number(), group, false);
        try {
          RaftClientReply reply = server.groupManagementAsync(request).join();
          if (!reply.isSuccess()) {
            throw new CompletionException(reply.getException());
          }
        } catch (CompletionException e) {
          throw new IOException(
              "cannot create the raft log of %s: %s".formatted(log, e.getCause()), e);
        }
      }
    }
  }

  /** Takes part from now on. */
  static void start(RaftServer server, RaftOptions options) throws IOException {
    try {
      server.start();
    } catch (CompletionException e) {
      throw new IOException(
          "cannot open the raft logs in %s: %s; if they are damaged, move this node's directory aside (not the SQLite file) and start it with --join and --replace"
              .formatted(options.directory(), deepest(e)),
          e);
    }
  }

  /** With whom the logs of a new cluster begin. */
  static List<RaftPeer> founders(RaftOptions options, Set<NodeId> witnesses) {
    return options.members().stream()
        .map(
            member ->
                witnesses.contains(member.id())
                    ? RaftNames.witness(RaftNames.founder(member))
                    : RaftNames.founder(member))
        .toList();
  }

  /** Ratis itself only logs the ones that did not load. */
  static void checkLoaded(RaftServer server, RaftNames groups, Collection<LogId> logs)
      throws IOException {
    for (LogId log : logs) {
      try {
        server.getDivision(groups.groupId(log));
      } catch (IOException e) {
        throw new IOException("cannot open the raft log of " + log + ": " + e.getMessage(), e);
      }
    }
  }

  /** Says clearly what Ratis would say late and at length. */
  static void checkPort(String host, int port) throws IOException {
    InetSocketAddress address = new InetSocketAddress(host, port);
    try (ServerSocket probe = new ServerSocket()) {
      probe.setReuseAddress(true);
      probe.bind(address);
    } catch (IOException e) {
      throw new IOException(
          "cannot listen on %s port %d: %s"
              .formatted(host, port, NetworkFaults.listening("bind", host, port, e)),
          e);
    }
  }

  /** Ratis would end the process when the port is taken, and on any uncaught exception. */
  private static void keepProcessAlive() {
    Thread.UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();
    ExitUtils.disableSystemExit();
    // Loading that class has replaced the handler of the whole process.
    Thread.setDefaultUncaughtExceptionHandler(handler);
  }

  /** Only there does Ratis name the file or the entry. */
  private static Throwable deepest(Throwable failure) {
    Throwable cause = failure.getCause();
    return cause == null ? failure : deepest(cause);
  }
}
