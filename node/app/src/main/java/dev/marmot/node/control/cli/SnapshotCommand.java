package dev.marmot.node.control.cli;

import dev.marmot.directory.BackupFile;
import dev.marmot.directory.RestoreTarget;
import dev.marmot.node.backup.save.SnapshotSaver;
import dev.marmot.node.common.calls.Limits;
import dev.marmot.node.common.units.Backoff;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.api.PaneClient;
import dev.marmot.node.control.api.ProtoJson;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.SaveSnapshotReply;
import dev.marmot.proto.v1.SaveSnapshotRequest;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.apply.backup.BackupSettings;
import dev.marmot.sqlite.apply.backup.SnapshotFile;
import dev.marmot.sqlite.apply.backup.SnapshotInfo;
import dev.marmot.sqlite.file.db.SqliteVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code marmot snapshot}. Confined to the main thread. */
@Command(
    description = "Saves and checks backups, and unpacks them into new files.",
    synopsisSubcommandLabel = "COMMAND",
    mixinStandardHelpOptions = true)
final class SnapshotCommand implements Runnable {
  @Spec private CommandSpec spec = CommandSpec.create();

  private SnapshotCommand() {}

  static CommandLine line(Environment environment) {
    return new CommandLine(new SnapshotCommand())
        .addSubcommand("save", new Save(environment))
        .addSubcommand("list", new StoreCommand.ListSnapshots(environment))
        .addSubcommand("inspect", new Inspect(environment))
        .addSubcommand("restore", new Restore(environment))
        .addSubcommand("prune", new StoreCommand.Prune(environment));
  }

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(), "save, list, inspect, restore or prune is missing");
  }

  static String stored(SaveSnapshotReply reply) {
    return "stored %s: position %d, %,d bytes in %d ms"
        .formatted(
            reply.getFile(), reply.getPositionIndex(), reply.getBytes(), reply.getTookMillis());
  }

  private static String described(SnapshotInfo info) {
    return "position %d, %d tables%s"
        .formatted(info.position(), info.tables().size(), besideTables(info.heldRows()));
  }

  private static String described(BackupFile.Contents contents) {
    return "position %d, %s with %s, saved %s"
        .formatted(
            contents.position(),
            DirectoryVerdict.count(contents.files(), "file"),
            DirectoryVerdict.count(contents.bytes(), "byte"),
            contents.time());
  }

  private static BackupFile openBackup(String file) throws IOException {
    SqliteVersion.check(); // loads the library as the rest of Marmot does
    return BackupFile.open(Path.of(file), false);
  }

  /** Returns what it has restored, in words. */
  private static String restoreFile(String file, Path target) throws IOException {
    if (!BackupFile.isBackup(Path.of(file))) {
      return described(SnapshotFile.restore(Path.of(file), target));
    }
    try (BackupFile backup = openBackup(file);
        RestoreTarget directory = new RestoreTarget(target)) {
      BackupFile.Contents contents = backup.inspect();
      directory.fill(backup);
      return described(contents);
    }
  }

  private static String besideTables(long held) {
    return held == 0 ? "" : ", without %d rows that the node could not store".formatted(held);
  }

  /** {@code marmot snapshot save}. */
  @Command(
      description =
          "Saves an online backup from a running node. The backup is one SQLite"
              + " file with all tables, or all files of --data-dir, at one position. Writes continue meanwhile.",
      mixinStandardHelpOptions = true,
      sortOptions = false)
  private static final class Save extends PaneCommand {
    @Parameters(
        paramLabel = "FILE",
        arity = "0..1",
        description =
            "Path on the node's machine, relative to the current directory; default: the"
                + " node's snapshot store.")
    private String file = "";

    @Option(names = "--replace", description = "Overwrite FILE if it is an earlier backup.")
    private boolean replace;

    @Option(
        names = "--timeout",
        paramLabel = "TIME",
        description =
            "Maximum wait for pending writes to replicate; default: until 30s without progress.")
    private @Nullable String timeout;

    @Option(names = "--json", description = "Print one JSON object.")
    private boolean json;

    private Save(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() throws InterruptedException {
      SaveSnapshotRequest request =
          SaveSnapshotRequest.newBuilder()
              .setFile(file.isEmpty() ? "" : Path.of(file).toAbsolutePath().normalize().toString())
              .setReplace(replace)
              .setTimeoutMillis(
                  timeout == null
                      ? 0
                      : Math.max(1, Numbers.duration("timeout", timeout).toMillis()))
              .build();
      SaveSnapshotReply reply = save(request);
      out()
          .println(
              json
                  ? ProtoJson.line(reply)
                  : file.isEmpty()
                      ? stored(reply)
                      : "saved %s: position %d, %s%s, %,d bytes in %d ms"
                          .formatted(
                              reply.getFile(),
                              reply.getPositionIndex(),
                              reply.hasFiles()
                                  ? DirectoryVerdict.count(reply.getFiles(), "file")
                                  : reply.getTables() + " tables",
                              besideTables(reply.getHeldRows()),
                              reply.getBytes(),
                              reply.getTookMillis()));
      return ExitCode.OK;
    }

    /** Waits for its turn: a store's regular snapshot may be under way. */
    private SaveSnapshotReply save(SaveSnapshotRequest request) throws InterruptedException {
      long deadline = System.nanoTime() + Limits.timeout(request.getTimeoutMillis()).toNanos();
      Backoff backoff = new Backoff(Duration.ofSeconds(1));
      while (true) {
        try {
          return showing(
              ControlGrpc.getSaveSnapshotMethod(),
              step -> !json && step.equals(SnapshotSaver.WAITING),
              node -> node.change(PaneClient.READS_FILES, stub -> stub.saveSnapshot(request)));
        } catch (ControlException e) {
          if (e.kind() != Kind.BUSY || System.nanoTime() - deadline > 0) {
            throw e;
          }
          backoff.pause();
        }
      }
    }
  }

  /** {@code marmot snapshot inspect}. */
  @Command(
      description =
          "Checks a backup's integrity and describes it. A store is test-restored in the"
              + " current directory. Needs no running node.",
      mixinStandardHelpOptions = true)
  private static final class Inspect implements Callable<Integer> {
    private final Environment environment;

    @Parameters(paramLabel = "FILE", description = "Backup file or snapshot store.")
    private String file = "";

    @Mixin private RestoreOptions stored = new RestoreOptions();

    private Inspect(Environment environment) {
      this.environment = environment;
    }

    @Override
    public Integer call() throws IOException {
      if (stored.isStore(file)) {
        Path trial =
            Files.createTempDirectory(Path.of("").toAbsolutePath(), "marmot-inspect-")
                .resolve("trial.db");
        try {
          String restored = stored.restore(environment, file, trial);

          print(restored, Files.isDirectory(trial) ? Map.of() : SnapshotFile.examine(trial));
        } finally {
          FileTrees.delete(trial.resolveSibling(""));
        }
      } else if (BackupFile.isBackup(Path.of(file))) {
        try (BackupFile backup = openBackup(file)) {
          print(described(backup.inspect()), Map.of());
        }
      } else {
        SnapshotInfo info = SnapshotFile.inspect(Path.of(file));
        print(
            "%s, saved %s by version %s in cluster %s"
                .formatted(described(info), info.time(), info.version(), info.cluster()),
            info.tables());
      }
      return ExitCode.OK.number();
    }

    private void print(String what, Map<String, String> hashes) {
      StringBuilder text = new StringBuilder("sound: " + what + "\n");
      TextTable tables = new TextTable();
      new TreeMap<>(hashes)
          .forEach((name, hash) -> tables.row("  " + RowText.printable(name), hash));
      tables.appendTo(text);
      environment.out().println(text.toString().stripTrailing());
    }
  }

  /** {@code marmot snapshot restore}. */
  @Command(
      description =
          "Unpacks a backup into a new database file or directory. The application and a new cluster can start"
              + " from it. Needs no running node and overwrites nothing; marmot restore changes a running cluster.",
      mixinStandardHelpOptions = true)
  private static final class Restore implements Callable<Integer> {
    private final Environment environment;

    @Parameters(index = "0", paramLabel = "FILE", description = "Backup file or snapshot store.")
    private String file = "";

    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "DB",
        description = "Database file to create, which must not exist; or an empty directory.")
    private @Nullable String word;

    @Option(
        names = {"--to", "--db-path"},
        paramLabel = "DB",
        description = "Alternative to DB.")
    private @Nullable String option;

    @Mixin private RestoreOptions stored = new RestoreOptions();

    @Mixin private ExtensionOption extensions = new ExtensionOption();

    private Restore(Environment environment) {
      this.environment = environment;
    }

    @Override
    public Integer call() throws IOException {
      String target =
          DatabaseOption.one("to", Optional.ofNullable(option), Optional.ofNullable(word))
              .orElseThrow(
                  () ->
                      new ControlException(
                          Kind.INVALID,
                          "to: must be the database to make (got nothing); `marmot restore` restores the running cluster"));
      extensions.load();
      String restored =
          stored.isStore(file)
              ? stored.restore(environment, file, Path.of(target))
              : restoreFile(file, Path.of(target));
      environment.out().println("restored " + target + ": " + restored);
      List<String> settings =
          Files.isDirectory(Path.of(target))
              ? List.of()
              : BackupSettings.of(Path.of(target)).words();
      if (!settings.isEmpty()) {
        environment
            .err()
            .println(
                RowText.printable(
                    "For a new cluster it keeps " + String.join(", ", settings) + "."));
      }
      return ExitCode.OK.number();
    }
  }
}
