package dev.marmot.node.cli;

import dev.marmot.node.archive.ObjectStore;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.restore.RestoreCalls;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.RestoreReply;
import dev.marmot.proto.v1.RestoreRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code marmot restore}. Confined to the main thread. */
@Command(
    description =
        "Restores a backup into the running cluster. Shows what will change and asks, stops a supervised application meanwhile, and keeps the state before. If it is interrupted, repeat it.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class RestoreCommand extends ReplyCommand {
  @Parameters(
      paramLabel = "SOURCE",
      arity = "0..1",
      description =
          "Backup file or store on the node's machine; default: the node's snapshot store.")
  private String source = "";

  @Mixin private RestoreOptions stored = new RestoreOptions();

  @Option(
      names = "--path",
      paramLabel = "PATH",
      description = "Restore only this file or folder of --data-dir; can be repeated.")
  private List<String> paths = new ArrayList<>();

  @Option(names = "--undo", description = "Return to the state before the last restore.")
  private boolean undo;

  @Option(names = "--dry-run", description = "Only show what would change.")
  private boolean dryRun;

  @Option(names = "--yes", description = "Do not ask.")
  private boolean yes;

  private final Question question;

  RestoreCommand(Environment environment) {
    super(environment);
    this.question = new Question(environment);
  }

  @Override
  ExitCode run() throws InterruptedException {
    if (paths.stream()
        .anyMatch(path -> path.isEmpty() || path.contains("\n") || path.contains("\r"))) {
      throw new ControlException(
          Kind.INVALID, "path: must not be empty, or have a line break; name its folder");
    }
    RestoreRequest request =
        stored
            .request()
            .setSource(
                source.isEmpty() || ObjectStore.isUrl(source)
                    ? source
                    : Path.of(source).toAbsolutePath().normalize().toString())
            .setPaths(String.join("\n", paths))
            .setUndo(undo)
            .setDryRun(true)
            .build();
    RestoreReply plan =
        showing(
            ControlGrpc.getRestoreMethod(),
            node -> node.ask(RestoreCalls.LONGEST, stub -> stub.restore(request)));
    boolean last = dryRun || plan.getPreview().isEmpty();
    if (last || !yes || printsForPerson()) {
      tell(
          plan,
          "Restoring %s will%n%s".formatted(plan.getSource(), ChangesText.of(plan.getChanges())));
      warn(plan.getWarningsList());
    }
    if (last) {
      return ExitCode.OK;
    } else if (!yes) {
      question.confirm("Restore this on all servers?");
    }
    RestoreRequest confirmed = RestoreRequest.newBuilder().setPreview(plan.getPreview()).build();
    RestoreReply done =
        showing(
            ControlGrpc.getRestoreMethod(),
            node -> node.change(RestoreCalls.LONGEST, stub -> stub.restore(confirmed)));
    tell(
        done,
        "Restored."
            + (done.getKept().isEmpty()
                ? ""
                : " Node %d keeps the state before it in %s."
                    .formatted(done.getNode(), done.getKept()))
            + (undo ? "" : "\nTo go back: marmot restore --undo"));
    warn(
        done.getWarningsList().stream()
            .filter(it -> !plan.getWarningsList().contains(it))
            .toList());
    return ExitCode.OK;
  }
}
