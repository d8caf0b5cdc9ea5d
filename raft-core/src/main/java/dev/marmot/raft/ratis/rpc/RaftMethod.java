package dev.marmot.raft.ratis.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.raft.Audience;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.ratis.peer.PeerLink;
import dev.marmot.raft.ratis.peer.PeerService;
import dev.marmot.shaded.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.RaftRpcRequestProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.RequestVoteReplyProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.RequestVoteRequestProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import java.io.IOException;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;

/**
 * One kind of message between members, as a call between nodes. Immutable.
 *
 * @param name on the wire
 * @param header says who sent a request
 */
record RaftMethod<Q extends MessageLite, R extends MessageLite>(
    String name,
    Parser<Q> requests,
    Parser<R> replies,
    Function<Q, RaftRpcRequestProto> header,
    Audience audience) {

  static final RaftMethod<AppendEntriesRequestProto, AppendEntriesReplyProto> APPEND =
      new RaftMethod<>(
          "raft-append",
          AppendEntriesRequestProto.parser(),
          AppendEntriesReplyProto.parser(),
          AppendEntriesRequestProto::getServerRequest,
          Audience.MEMBERS);

  /** Ratis gives no vote to who is no member, and tells him so. */
  static final RaftMethod<RequestVoteRequestProto, RequestVoteReplyProto> VOTE =
      new RaftMethod<>(
          "raft-vote",
          RequestVoteRequestProto.parser(),
          RequestVoteReplyProto.parser(),
          RequestVoteRequestProto::getServerRequest,
          Audience.FORMER_MEMBERS);

  static final RaftMethod<StartLeaderElectionRequestProto, StartLeaderElectionReplyProto> STAND =
      new RaftMethod<>(
          "raft-stand",
          StartLeaderElectionRequestProto.parser(),
          StartLeaderElectionReplyProto.parser(),
          StartLeaderElectionRequestProto::getServerRequest,
          Audience.MEMBERS);

  /** Where the leader's log begins. Ratis calls it a snapshot that the follower is to install. */
  static final RaftMethod<InstallSnapshotRequestProto, InstallSnapshotReplyProto> FLOOR =
      new RaftMethod<>(
          "raft-floor",
          InstallSnapshotRequestProto.parser(),
          InstallSnapshotReplyProto.parser(),
          InstallSnapshotRequestProto::getServerRequest,
          Audience.MEMBERS);

  /** Answers a message; may fail as Ratis does. */
  @FunctionalInterface
  interface Answer<Q, R> {
    CompletableFuture<R> to(Q request) throws IOException;
  }

  CompletableFuture<R> call(PeerLink link, Q request, Duration timeout) {
    return link.call(name, UnsafeByteOperations.unsafeWrap(request.toByteArray()), timeout)
        .thenApply(body -> read(replies, body));
  }

  Map.Entry<String, PeerService.Direct> by(Answer<Q, R> answer) {
    return Map.entry(name, caller -> handler(caller, answer).to(audience));
  }

  private PeerHandler handler(Optional<NodeId> caller, Answer<Q, R> answer) {
    return body -> {
      try {
        Q request = read(requests, body);
        if (caller.isPresent()) {
          checkSender(caller.get().toString(), request);
        }
        return answer
            .to(request)
            .thenApply(reply -> UnsafeByteOperations.unsafeWrap(reply.toByteArray()));
      } catch (IOException | RuntimeException e) {
        return CompletableFuture.failedFuture(e);
      }
    };
  }

  /** Each life of a node is named after it: see {@code RaftNames}. */
  private void checkSender(String caller, Q request) throws ProtocolException {
    String sender = header.apply(request).getRequestorId().toStringUtf8();
    if (!sender.equals(caller) && !sender.startsWith(caller + "-")) {
      throw new ProtocolException(caller + " cannot speak in the name of another node");
    }
  }

  private static <T> T read(Parser<T> parser, ByteString body) {
    try {
      CodedInputStream message =
          UnsafeByteOperations.unsafeWrap(body.toByteArray()).newCodedInput();
      message.enableAliasing(true); // entries are windows on the message, not copies
      return parser.parseFrom(message);
    } catch (IOException e) {
      throw new CompletionException("cannot read a message of Raft", e);
    }
  }
}
