package dev.marmot.node.control.cli;

import dev.marmot.node.backup.restore.RestoreCalls;
import dev.marmot.node.backup.store.ObjectStore;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.RestoreReply;
import dev.marmot.proto.v1.RestoreRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code marmot restore}. Confined to the main thread. */
@Command(
    description =
        "Takes the whole running cluster back to a backup. Shows what will change and asks, stops a supervised application meanwhile, and keeps the state before. If it is interrupted, repeat it.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class RestoreCommand extends ReplyCommand {
  private static final DateTimeFormatter LOCAL =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss z", Locale.ROOT);
  private static final Duration ACKNOWLEDGEMENT = Duration.ofSeconds(30);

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
      tell(plan, preview(plan));
      warn(plan.getWarningsList());
    }
    if (last) {
      return ExitCode.OK;
    } else if (!yes) {
      question.confirm("Restore this on all servers?");
    }
    boolean acknowledges = !undo;
    RestoreReply done =
        confirm(
            RestoreRequest.newBuilder()
                .setPreview(plan.getPreview())
                .setWillAcknowledge(acknowledges)
                .build());
    tell(done, outcome(done));
    warn(
        done.getWarningsList().stream()
            .filter(it -> !plan.getWarningsList().contains(it))
            .toList());
    if (acknowledges) {
      acknowledge();
    }
    return ExitCode.OK;
  }

  private static String preview(RestoreReply plan) {
    ZonedDateTime local = Instant.ofEpochMilli(plan.getTimeMillis()).atZone(ZoneId.systemDefault());
    return "Restoring %s%s%s will%n%s"
        .formatted(
            plan.getSource(),
            plan.getTimeMillis() == 0 || local.getOffset().equals(ZoneOffset.UTC)
                ? ""
                : " (%s here)".formatted(LOCAL.format(local)),
            plan.getCluster().isEmpty() ? "" : " into the cluster " + plan.getCluster(),
            ChangesText.of(plan.getChanges()));
  }

  private RestoreReply confirm(RestoreRequest confirmed) throws InterruptedException {
    Thread interrupted =
        new Thread(
            () ->
                warn(
                    List.of(
                        "the node goes on with the restore; see `marmot work`, and then repeat the command or run `marmot restore --undo`")),
            "interrupted");
    Runtime.getRuntime().addShutdownHook(interrupted);
    try {
      return showing(
          ControlGrpc.getRestoreMethod(),
          node -> node.change(RestoreCalls.LONGEST, stub -> stub.restore(confirmed)));
    } finally {
      var unused = Runtime.getRuntime().removeShutdownHook(interrupted);
    }
  }

  private String outcome(RestoreReply done) {
    String back = undo ? "" : "\nTo go back: marmot restore --undo";
    if (done.getKept().isEmpty()) {
      return "Restored." + back;
    }
    return "Restored. Node %d keeps the state before it in %s."
            .formatted(done.getNode(), done.getKept())
        + (undo ? "\nTo go back, on that node: marmot restore " + done.getKept() : back);
  }

  /** The restore has succeeded, whatever becomes of this. */
  private void acknowledge() {
    RestoreRequest seen = RestoreRequest.newBuilder().setAcknowledge(true).build();
    try {
      var unused = node().change(ACKNOWLEDGEMENT, stub -> stub.restore(seen));
    } catch (ControlException e) {
      warn(
          List.of(
              "for a day, the undo of a further restore may take this one back too: "
                  + e.getMessage()));
    }
  }
}
