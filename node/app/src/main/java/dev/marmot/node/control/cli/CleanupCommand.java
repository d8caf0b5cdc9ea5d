package dev.marmot.node.control.cli;

import dev.marmot.node.control.handler.LeftoversExport;
import dev.marmot.sqlite.apply.snapshot.Adoption;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.machine.store.Leftovers;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.LongStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code marmot cleanup}. Confined to the main thread. */
@Command(
    description =
        "Removes Marmot's triggers and tables from a database. Stop the node first."
            + " The conflict log and the keys of unsent changes are saved in FILE.cleanup-TIME.jsonl.",
    mixinStandardHelpOptions = true)
final class CleanupCommand implements Callable<Integer> {
  private final Environment environment;

  @Mixin private DatabaseOption database = new DatabaseOption();

  @Option(names = "--dry-run", description = "Only report what would be discarded.")
  private boolean dry;

  CleanupCommand(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws IOException {
    if (!dry) {
      return cleanup(environment, database.file());
    }
    LeftoversExport export = new LeftoversExport(line -> {});
    Leftovers.read(database.file(), export);
    export.warnings().forEach(warning -> environment.out().println(RowText.printable(warning)));
    environment
        .out()
        .println(
            export.warnings().isEmpty()
                ? "cleanup would discard nothing"
                : "nothing was changed; to send changes first, start the node and run `marmot barrier`");
    return ExitCode.OK.number();
  }

  static int cleanup(Environment environment, Path database) throws IOException {
    Path saved = unusedName(database);
    List<String> warnings = new ArrayList<>();
    boolean done = false;
    try {
      saved = save(database, saved, warnings);
      environment.cleanup().accept(database);
      done = true;
    } finally {
      if (!done || warnings.isEmpty()) {
        Files.deleteIfExists(saved);
      }
    }
    warnings.forEach(
        warning -> environment.err().println("warning: " + RowText.printable(warning)));
    environment.err().flush();
    environment
        .out()
        .println(
            "cleaned " + database + (warnings.isEmpty() ? "" : "; what it removed is in " + saved));
    return ExitCode.OK.number();
  }

  private static Path unusedName(Path database) {
    return LongStream.iterate(Instant.now().getEpochSecond(), time -> time + 1)
        .mapToObj(time -> Path.of(database + ".cleanup-" + time + ".jsonl"))
        .filter(file -> !Files.exists(file))
        .findFirst()
        .orElseThrow();
  }

  /** Keeps durably what the cleanup discards; returns where. Damaged tables are kept by a copy. */
  private static Path save(Path database, Path target, List<String> warnings) throws IOException {
    try (PrintWriter lines =
        new PrintWriter(Files.newBufferedWriter(PrivateFiles.create(target)))) {
      LeftoversExport export = new LeftoversExport(lines::println);
      Leftovers.read(database, export);
      if (lines.checkError()) {
        throw new IOException(
            "cannot write %s; nothing was changed; check the space on its disk".formatted(target));
      }
      warnings.addAll(export.warnings());
    } catch (SqliteReplicationException e) {
      Files.delete(target);
      warnings.add(e.getMessage() + "; a conflict log or unsent changes may be among them");
      return Adoption.keepAside(database, Instant.now());
    }
    SqliteSnapshot.makeDurable(target);
    return target;
  }
}
