package dev.marmot.node.cli;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.start.ForcedRecovery;
import dev.marmot.node.start.ForcedRecovery.Findings;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code marmot recover}. Confined to the main thread. */
@Command(
    description =
        "Recovers from permanent loss of quorum. Turns this stopped node into a"
            + " single-node cluster that others can join. Data that only the lost nodes had is"
            + " lost. Without --yes, only reports what would be kept or may be missing, and"
            + " exits with 0. Without a path, it takes the node that init or join has set up.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class RecoverCommand implements Callable<Integer> {
  private final Environment environment;

  @Option(
      names = "--force-new-cluster",
      required = true,
      description = "Create a new cluster from this node; required.")
  private boolean force;

  @Mixin private DatabaseOption database = new DatabaseOption();

  @Option(
      names = "--raft-path",
      paramLabel = "DIR",
      description = "Raft directory, as for marmot run; default: <db-path>-raft.")
  private @Nullable String raft;

  @Option(names = "--yes", description = "Perform the recovery.")
  private boolean yes;

  RecoverCommand(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws IOException {
    Map<String, String> local =
        database.isGiven() ? Map.of() : new InstalledNode(environment).options();
    if (local.containsKey("data-dir")) {
      throw new ControlException(
          Kind.INVALID,
          "cannot recover a node with --data-dir: only --db-path is supported; save a backup on this node, and restore a new cluster from it");
    }
    raft = raft == null ? local.get("raft-path") : raft;
    Path file = database.file(local);
    PrintWriter out = environment.out();
    Path directory = directory(file);
    Findings findings = ForcedRecovery.preview(directory, file);
    out.print(text(findings));
    if (!force || !yes) {
      out.println("Nothing was changed. To go on, repeat the command with --yes.");
      return ExitCode.OK.number();
    }
    String cluster = ForcedRecovery.run(directory, file);
    out.println(
        "%s is the only member of cluster %s now. Start it as before; the others join it with"
                .formatted(findings.self(), cluster)
            + " --join, without their old raft directories.");
    return ExitCode.OK.number();
  }

  private Path directory(Path file) throws IOException {
    Path root = raft == null ? file.resolveSibling(file.getFileName() + "-raft") : Path.of(raft);
    List<Path> nodes = List.of();
    if (Files.isDirectory(root)) {
      try (Stream<Path> children = Files.list(root)) {
        nodes =
            children
                .filter(child -> String.valueOf(child.getFileName()).matches("node-\\d+"))
                .toList();
      }
    }
    if (nodes.size() > 1) {
      // A start that was killed early may have left a directory in which no node ever was.
      nodes = nodes.stream().filter(node -> Files.exists(node.resolve("identity"))).toList();
    }
    if (nodes.size() != 1) {
      throw new ControlException(
          Kind.INVALID,
          "raft-path: must hold the directory of one node, it has %d (got %s)"
              .formatted(nodes.size(), root));
    }
    return nodes.get(0).toAbsolutePath().normalize();
  }

  private static String text(Findings findings) {
    String others =
        findings.formerMembers().stream()
            .map(Member::id)
            .filter(id -> !id.equals(findings.self()))
            .sorted()
            .map(NodeId::toString)
            .collect(Collectors.joining(", "));
    StringBuilder text = new StringBuilder();
    text.append(
        "%s of cluster %s; the others were %s%n"
            .formatted(findings.self(), findings.cluster(), others.isEmpty() ? "none" : others));
    text.append(
            "its file is at position %d of the order log; %d changes in it are not replicated"
                .formatted(findings.position(), findings.pending()))
        .append(" yet and will be\n");
    long last = findings.logs().get(0).last();
    text.append(
        ("UNSURE: its order log extends to %d. It does not know whether the entries after its"
                + " file's position were committed: they are kept and will be committed.%n")
            .formatted(last));
    if (findings.givenUp() > 0) {
      text.append(
          ("GIVEN UP: the order log is truncated after %d. It holds %d later change sets, but"
                  + " rows of the first one never reached this node.%n")
              .formatted(findings.kept(), findings.givenUp()));
    }
    text.append("GONE: whatever only ")
        .append(others.isEmpty() ? "lost nodes" : others)
        .append(" had, committed or not. This node cannot know how much that is.\n");
    return text.toString();
  }
}
