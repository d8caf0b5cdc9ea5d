package dev.marmot.node.control.cli;

import dev.marmot.node.cluster.start.ForcedRecovery;
import dev.marmot.node.cluster.start.ForcedRecovery.Findings;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
        "Continues on this server after most others are lost for good. Turns this node into a single-node cluster that others can join. Data that only the lost nodes had is lost. After init or join it needs no option: it asks, stops the node, starts it again, and prints the command for the other servers.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class RecoverCommand implements Callable<Integer> {
  private final Environment environment;

  @Option(
      names = "--force-new-cluster",
      description =
          "Only convert a stopped node. Without --yes, report what would be kept or may be missing, and exit with 0.")
  private boolean force;

  @Mixin private DatabaseOption database = new DatabaseOption();

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "The node's directory, in place of FILE.")
  private @Nullable Path data;

  @Option(
      names = "--raft-path",
      paramLabel = "DIR",
      description = "Raft directory, as for marmot run; default: <db-path>-raft.")
  private @Nullable String raft;

  @Option(names = "--yes", description = "Perform the recovery.")
  private boolean yes;

  @Mixin ClusterOption cluster = new ClusterOption();

  RecoverCommand(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws IOException, GeneralSecurityException, InterruptedException {
    Map<String, String> local =
        database.isGiven() || data != null ? Map.of() : new InstalledNode(environment).options();
    if (!force && !local.containsKey(StateDirectory.OPTION)) {
      throw new ControlException(
          Kind.INVALID,
          "force-new-cluster: is required, except on a server from `marmot init` or `marmot join`; stop the node, and give --force-new-cluster with its database or --data-dir");
    }
    raft = raft == null ? local.get("raft-path") : raft;
    Path file =
        Optional.ofNullable(data)
            .or(() -> Optional.ofNullable(local.get("data-dir")).map(Path::of))
            .or(database::directory)
            .map(it -> it.toAbsolutePath().normalize())
            .orElseGet(() -> database.file(local));
    PrintWriter out = environment.out();
    Path directory = directory(file);
    if (!force) {
      new ServerRecovery(environment, local, directory, file).run(yes);
      return ExitCode.OK.number();
    }
    Findings findings = ForcedRecovery.preview(directory, file);
    out.print(text(findings, file));
    if (!yes) {
      out.println("Nothing was changed. To go on, repeat the command with --yes.");
      return ExitCode.OK.number();
    }
    String founded = ForcedRecovery.run(directory, file);
    out.println(
        "%s is the only member of cluster %s now. Start it as before; the others join it with"
                .formatted(findings.self(), founded)
            + " --join, without their old Raft directories.");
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

  static String text(Findings findings, Path data) {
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
    long position = findings.position();
    String reached = position < 0 ? "before the first entry" : "at position " + position;
    if (Files.isDirectory(data)) {
      text.append(
          "its files are %s of the order log; if it was the primary, its unconfirmed writes are kept%n"
              .formatted(reached));
    } else {
      text.append(
          "its file is %s of the order log; its %d pending changes are kept%n"
              .formatted(reached, findings.pending()));
    }
    if (!findings.incomplete().isEmpty()) {
      text.append(
              RowText.printable(
                  "INCOMPLETE: it was still copying files such as %s. Prefer another survivor or a backup; this one serves only after `marmot primary keep-unsent`."
                      .formatted(String.join(", ", findings.incomplete()))))
          .append('\n');
    }
    if (findings.kept() > position) {
      text.append(
          "UNSURE: its order log extends to %d. It does not know whether the entries after its file's position were committed: they are kept and will be committed.%n"
              .formatted(findings.kept()));
    }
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
