package dev.marmot.node.cluster.identity;

import dev.marmot.node.config.NodeConfig;
import dev.marmot.proto.v1.NodeIdentity;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Whether options, directory and SQLite file belong together. A pure decision: better not to start
 * than to vote with amnesia or to replicate from the wrong place.
 */
public final class StartCheck {
  /** All options that a member needs to come back without its raft logs. */
  public static final String REJOIN =
      "start with --join and the raft address of another member, --replace, and this node's address in --bind, in place of --bootstrap";

  private StartCheck() {}

  /**
   * What the SQLite file says.
   *
   * @param cluster id of the cluster that it belongs to; empty when it never belonged to one
   * @param node node that it belongs to; empty likewise
   * @param position order log index at which it stands, -1 when nothing was applied to it
   * @param bound whether it ever replicated; until then cluster, bootstrap and shards may change
   */
  public record FileFacts(
      Path path,
      long file,
      Optional<String> cluster,
      Optional<String> node,
      long position,
      boolean bound) {
    /**
     * Whether its node may have voted: that begins with the end of the first comparison, before
     * anything is applied.
     */
    boolean began() {
      return position >= 0 || (bound && node.isPresent());
    }

    /** A file that a snapshot of the cluster made here, or is going to: it belongs to this node. */
    public FileFacts placed() {
      return new FileFacts(path, file, cluster, Optional.empty(), -1, true);
    }
  }

  /**
   * Why the node must not start; empty when it may.
   *
   * @param stored what the directory says; empty when the directory is new
   */
  public static Optional<String> refusal(
      NodeIdentity wanted, Path directory, Optional<NodeIdentity> stored, FileFacts file) {
    String cannot = "cannot start node " + wanted.getNodeId() + ": ";
    Optional<String> leftOut = stored.flatMap(identity -> Identities.leftOut(identity, wanted));
    if (leftOut.isPresent()) {
      return Optional.of(cannot + leftOut.get());
    }
    Optional<String> other =
        stored.flatMap(identity -> Identities.differsFromDirectory(identity, wanted, file.bound()));
    if (other.isPresent()) {
      return Optional.of(
          cannot
              + "directory %s does not match: %s; start it with its original options, or, if the"
                  .formatted(directory, other.get())
              + " address of a node has changed, move that node's directory aside (not its SQLite"
              + " file) and "
              + REJOIN);
    }
    String node = Integer.toString(wanted.getNodeId());
    if (file.node().isPresent() && !file.node().get().equals(node)) {
      return Optional.of(
          cannot
              + "%s belongs to node %s; give each node a file of its own, or run `marmot cleanup`"
                  .formatted(file.path(), file.node().get())
              + " on a copy");
    }
    if (file.bound()
        && file.cluster().isPresent()
        && !file.cluster().get().equals(wanted.getCluster())) {
      return Optional.of(
          cannot
              + "%s belongs to another cluster (%s, this one is %s);"
                  .formatted(file.path(), file.cluster().get(), wanted.getCluster())
              + " start it with its previous cluster and bootstrap, or run `marmot cleanup` on it");
    }
    if (stored.isEmpty() && file.began()) {
      return Optional.of(cannot + lostLogs(directory, file));
    }
    if (stored.isPresent() && stored.get().getFile() != file.file()) {
      return Optional.of(
          cannot
              + ("%s is not the file that directory %s belongs to: it was lost or replaced, or"
                      + " Marmot's tables in it were dropped while Marmot did not run; put the"
                      + " previous file back, or start with --adopt to take the rows of the"
                      + " cluster (a copy of this file is kept)")
                  .formatted(file.path(), directory));
    }
    return Optional.empty();
  }

  private static String lostLogs(Path directory, FileFacts file) {
    String stands =
        file.position() >= 0
            ? "is at position " + file.position()
            : "was compared at the first start of its cluster";
    return "%s %s, but directory %s is new: the raft logs are lost, and a"
            .formatted(file.path(), stands, directory)
        + " node must not vote without them; give the previous directory as raft-path; or,"
        + " if other members still run, "
        + REJOIN
        + "; or,"
        + " if the raft logs of all nodes are lost, run `marmot cleanup` on the file of"
        + " each and start all as before, where files differ with --merge-into or --seed-from";
  }

  /** Why a directory cannot be used by this kind of node; empty when it can. */
  public static Optional<String> kindRefusal(NodeIdentity stored, NodeConfig config) {
    boolean witness = config.witness();
    Path directory = config.raft().directory();
    if (!witness && !stored.getWitness() && stored.getDirectory() != config.replicatesDirectory()) {
      return Optional.of(
          "cannot start node %d: directory %s belongs to a node with --%s; use that option, or begin a new cluster with another --raft-path"
              .formatted(stored.getNodeId(), directory, Identities.mode(stored.getDirectory())));
    }
    return stored.getWitness() == witness
        ? Optional.empty()
        : Optional.of(
            "cannot start node %d: directory %s belongs to %s; start it %s --witness, or move the directory aside and start it with --join and --replace"
                .formatted(
                    stored.getNodeId(),
                    directory,
                    witness ? "a node with a database" : "a witness",
                    witness ? "without" : "with"));
  }

  /**
   * Why a witness, or a node with a directory, must not start; empty when it may.
   *
   * @param bound whether it may have voted
   */
  public static Optional<String> memberRefusal(
      NodeIdentity wanted, Path directory, NodeIdentity stored, boolean bound) {
    return Identities.leftOut(stored, wanted)
        .or(
            () ->
                Identities.differsFromDirectory(stored, wanted, bound)
                    .map(
                        other ->
                            "directory %s does not match: %s; start it with its original options, or move the directory aside and start it with --join and --replace"
                                .formatted(directory, other)))
        .map(why -> "cannot start node %d: %s".formatted(wanted.getNodeId(), why));
  }
}
