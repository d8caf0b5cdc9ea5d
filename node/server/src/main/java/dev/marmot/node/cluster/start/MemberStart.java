package dev.marmot.node.cluster.start;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.cluster.identity.StartCheck;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.proto.v1.FirstContent;
import dev.marmot.proto.v1.KnownLife;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.raft.Member;
import dev.marmot.raft.ratis.RatisNode;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * What the start of a witness, or of a node with a directory, found out. Immutable.
 *
 * @param members everybody who is known, this node included
 * @param joining whether this node has to be made a member first
 */
public record MemberStart(
    NodeIdentity identity, List<Member> members, boolean joining, MemberFile file) {
  /** Checks that options, directory and cluster belong together, and records this start. */
  public static MemberStart prepare(
      NodeConfig config, NodeDirectory directory, Consumer<String> progress) throws IOException {
    Enrollment enrollment = new Enrollment(config, directory, progress);
    Enrollment.Enrolled found = enrollment.find();
    MemberFile file =
        new MemberFile(directory.path().resolve(config.witness() ? "witness" : "member"));
    boolean bound =
        RatisNode.name(directory.raftLogs()).isPresent() || file.state().getFirst().getAgreed();
    Optional<String> refusal =
        found
            .stored()
            .flatMap(
                stored ->
                    StartCheck.memberRefusal(found.wanted(), directory.path(), stored, bound));
    if (refusal.isPresent()) {
      throw new IOException(refusal.get());
    }
    long drawn =
        found.stored().map(NodeIdentity::getFile).orElseGet(() -> new SecureRandom().nextLong());
    NodeIdentity identity = found.wanted().toBuilder().setFile(drawn).clearStart().build();
    if (bound) {
      progress.accept("checking this node's identity with the other nodes");
      for (KnownLife known :
          new Introduction(config)
              .known(
                  enrollment.others(found.members()),
                  identity.getCluster(),
                  identity.getNodeId())) {
        checkNotRestored(identity, file, known);
      }
    }
    boolean joining = found.cluster().isPresent();
    file.change(
        state -> {
          state.setStart(state.getStart() + 1);
          if (joining && !bound) {
            state.setFirst(FirstContents.taken());
          }
        });
    directory.identity(identity);
    return new MemberStart(
        identity.toBuilder().setStart(file.state().getStart()).build(),
        found.members(),
        joining,
        file);
  }

  private static void checkNotRestored(NodeIdentity identity, MemberFile file, KnownLife known)
      throws IOException {
    if (known.getStartFile() == identity.getFile() && known.getStart() > file.state().getStart()) {
      throw new IOException(
          "cannot start node %d: its directory is an older copy that lacks votes and entries; move it aside and start with --join and --replace"
              .formatted(identity.getNodeId()));
    }
  }

  /** What this node says in the first comparison. */
  public FirstContent content() {
    return file.state().getFirst().toBuilder().setIdentity(identity).build();
  }
}
