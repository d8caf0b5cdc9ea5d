package dev.marmot.node.cluster.start;

import dev.marmot.node.cluster.identity.StartCheck;
import dev.marmot.node.cluster.identity.StartCheck.FileFacts;
import dev.marmot.proto.v1.FirstContent;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.TableSummary;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A server of a new cluster: a file that has rows already, a raft directory, and a process that
 * dies at any moment. Confined to the simulation's thread.
 */
final class FirstStartServer {
  /** What is on disk of the file; what a start writes to it is synced before anything follows. */
  static final class File {
    final long id;
    int rows;
    boolean needsInstall;

    /** Where it stands in the order log; -1 while it has nothing of it. */
    int position = -1;

    Optional<String> node = Optional.empty();
    Optional<FirstContent> note = Optional.empty();

    File(long id, int rows) {
      this.id = id;
      this.rows = rows;
    }

    boolean isBound() {
      return position >= 0
          || note.filter(content -> content.getAgreed() || content.getTaken()).isPresent();
    }
  }

  /** A raft directory. */
  static final class Directory {
    Optional<NodeIdentity> identity = Optional.empty();

    /** Whether its logs were open while those of another node were: then its votes may count. */
    boolean counted;

    /** Whether it votes by a name that it drew when it joined, and not by that of a founder. */
    boolean joined;
  }

  final int number;
  File file;
  Directory directory = new Directory();

  /** Whether the directory is lost with which it voted by the name of a founder. */
  boolean forgotVotes;

  /** Whether it lost something, and has not begun since. */
  boolean broken;

  /** Whose rows the operator says that this node shall take; its own number for none. */
  int seedFrom;

  // In memory.
  boolean up;
  boolean open;
  FirstContent own = FirstContent.getDefaultInstance();
  FirstAnswers answers = new FirstAnswers();

  /** The same by {@link FirstStarts.Mistake#BELIEVES_OLD_ANSWERS}. */
  final Map<Integer, FirstContent> believed = new HashMap<>();

  FirstStartServer(int number, File file) {
    this.number = number;
    this.file = file;
    this.seedFrom = number;
  }

  /**
   * As the production start does.
   *
   * @param trusted whether the operator says that the rows come from the cluster
   * @param checksBinding whether it looks if the file was compared before
   * @return why it must not, if it must not
   */
  Optional<String> start(boolean trusted, boolean checksBinding) {
    NodeIdentity now =
        NodeIdentity.newBuilder().setCluster("c").setNodeId(number).setFile(file.id).build();
    FileFacts facts =
        new FileFacts(
            Path.of("file"),
            file.id,
            file.node.map(node -> "c"),
            file.node,
            checksBinding ? file.position : -1,
            checksBinding && file.isBound());
    Optional<NodeIdentity> stored =
        trusted ? directory.identity.map(unused -> now) : directory.identity;
    Optional<String> refusal =
        StartCheck.refusal(now, Path.of("directory"), stored, trusted ? facts.placed() : facts);
    if (refusal.isEmpty()) {
      file.node = Optional.of(Integer.toString(number));
      directory.identity = Optional.of(now);
      FirstContent content = file.note.orElseGet(this::read);
      file.note = Optional.of(content);
      boolean takes = seedFrom != number && !content.getAgreed();
      own = content.toBuilder().setIdentity(now).setSeed(takes ? seedFrom : 0).build();
      up = true;
    }
    return refusal;
  }

  private FirstContent read() {
    return FirstContent.newBuilder()
        .addTables(
            TableSummary.newBuilder()
                .setName("t")
                .setRows(file.rows)
                .setHash("rows " + file.rows)
                .setColumns("k"))
        .build();
  }

  void stop() {
    up = false;
    open = false;
    answers = new FirstAnswers();
    believed.clear();
  }

  /** Whether the comparison is over for it. */
  boolean isOver() {
    return own.getAgreed() || own.getTaken();
  }

  /** Whether it can give its rows to others. */
  boolean gives() {
    return open && !file.needsInstall;
  }

  @Override
  public String toString() {
    String state = open ? ", replicates" : up ? ", waits" : "";
    return "node " + number + " (file " + file.id + ", " + file.rows + " rows" + state + ")";
  }
}
