package dev.marmot.node.control.cli;

import dev.marmot.directory.DirectoryDoctor;
import dev.marmot.directory.Exclusions;
import dev.marmot.node.common.text.TextFiles;
import dev.marmot.node.common.units.Lists;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.api.ProtoJson;
import dev.marmot.node.replication.mirror.MirrorFiles;
import dev.marmot.proto.v1.DoctorReport;
import dev.marmot.proto.v1.DoctorVerdict;
import dev.marmot.sqlite.FileFaults;
import dev.marmot.sqlite.control.doctor.Doctor;
import dev.marmot.sqlite.control.doctor.FileVerdict;
import dev.marmot.sqlite.control.doctor.FindingGroup;
import dev.marmot.sqlite.control.doctor.Report;
import dev.marmot.sqlite.control.doctor.Report.Finding;
import dev.marmot.sqlite.file.db.Extensions;
import dev.marmot.sqlite.migration.apply.PlannedChange;
import dev.marmot.sqlite.schema.Frameworks;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code marmot doctor}. Confined to the main thread. */
@Command(
    description =
        "Checks whether a database can be replicated; changes nothing. Without a path, it checks the node that init or join has set up. Prints a"
            + " verdict; --verbose adds every finding. Exits with 5 if the file or a table cannot"
            + " replicate.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class DoctorCommand implements Callable<Integer> {
  private static final int MOST_SCRIPT_MEBIBYTES = 16;

  private final Environment environment;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Mixin private DatabaseOption database = new DatabaseOption();

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "Check a whole directory instead.")
  private @Nullable Path directory;

  @Option(
      names = "--exclude",
      paramLabel = "PATTERN",
      description = "Excluded tables or paths, as for marmot run.")
  private List<String> excluded = List.of();

  @Option(
      names = "--writers",
      paramLabel = "all|primary",
      description = "Advise for this mode of marmot run; default all.")
  private String writers = "all";

  @Option(names = "--quick", description = "Skip the integrity check, which reads every page.")
  private boolean quick;

  @Option(
      names = "--plan",
      paramLabel = "SCRIPT",
      description =
          "Instead, show how the migration in this SQL file would be applied here if"
              + " another node ran it.")
  private @Nullable Path script;

  @Option(names = "--json", description = "Print one JSON object.")
  private boolean json;

  @Mixin private ExtensionOption extensions = new ExtensionOption();

  DoctorCommand(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() {
    Map<String, String> local =
        directory == null && !database.isGiven()
            ? new InstalledNode(environment).options()
            : Map.of();
    String mode = writers.strip(); // not the stored one, which `marmot writers` leaves as it is

    if (!mode.matches("(?i)all|primary")) {
      throw new ControlException(
          Kind.INVALID, "writers: must be one of all, primary (got " + mode + ")");
    }
    excluded = excluded.isEmpty() ? Lists.parse(local.getOrDefault("exclude", "")) : excluded;
    directory = local.containsKey("data-dir") ? Path.of(local.get("data-dir")) : directory;
    if (directory != null) {
      return examine(directory.toAbsolutePath().normalize());
    }
    Path path = database.file(local);
    extensions.load();
    Extensions.add(
        Lists.parse(local.getOrDefault("load-extension", "")).stream().map(Path::of).toList());
    if (script != null) {
      return plan(path, script);
    }
    Report report = new Doctor(excluded(), !quick).examine(path);
    boolean onePrimary = mode.equalsIgnoreCase("primary");
    FileVerdict verdict = FileVerdict.of(path.toString(), report, onePrimary);
    if (!onePrimary && !report.replicated().isEmpty()) {
      verdict =
          WritersChoice.contention(Frameworks.of(path, report.replicated()))
              .map(verdict::advisingPrimary)
              .orElse(verdict);
    }
    environment
        .out()
        .println(
            json ? ProtoJson.pretty(message(path, report, verdict)) : text(path, report, verdict));
    return (report.replicates() ? ExitCode.OK : ExitCode.FINDINGS).number();
  }

  private int examine(Path root) {
    if (!Files.isDirectory(root)) {
      throw new ControlException(
          Kind.INVALID, "data-dir: must be an existing directory (got " + root + ")");
    }
    Exclusions paths =
        Numbers.read(
            "exclude", String.join(",", excluded), text -> new Exclusions(Lists.parse(text)));
    try {
      DoctorReport report = DirectoryVerdict.of(root, DirectoryDoctor.examine(root, paths));
      environment
          .out()
          .println(
              json
                  ? ProtoJson.pretty(report)
                  : printable(report.getVerdict().getLinesList(), "\n"));
      return (report.getReplicates() ? ExitCode.OK : ExitCode.FINDINGS).number();
    } catch (IOException e) {
      throw new ControlException(
          Kind.FAILED, "cannot check %s: %s".formatted(root, FileFaults.advice(e)), e);
    }
  }

  private int plan(Path path, Path migration) {
    List<PlannedChange> plan = new Doctor(excluded(), false).plan(path, read(migration));
    environment
        .out()
        .println(json ? ProtoJson.pretty(PlanTable.message(path, plan)) : PlanTable.render(plan));
    return ExitCode.OK.number();
  }

  private TablePatterns excluded() {
    return Numbers.read(
        "exclude", String.join(",", excluded), text -> TablePatterns.of(Lists.parse(text)));
  }

  private static String read(Path script) {
    String problem = "plan: must be a file with SQL statements (got " + script + "): ";
    try {
      String text = TextFiles.decode(TextFiles.bytes(script, MOST_SCRIPT_MEBIBYTES));
      if (text.indexOf(0) >= 0) { // SQLite would ignore the rest
        throw new ControlException(Kind.INVALID, problem + "it has a NUL byte; save it as UTF-8");
      }
      return text;
    } catch (TextFiles.TooLargeException e) {
      throw new ControlException(
          Kind.INVALID,
          problem + e.getReason() + "; leave out the rows, since only schema changes are planned",
          e);
    } catch (IOException e) {
      throw new ControlException(Kind.INVALID, problem + FileFaults.advice(e), e);
    }
  }

  private static DoctorReport message(Path path, Report report, FileVerdict verdict) {
    DoctorReport.Builder message =
        DoctorReport.newBuilder()
            .setFile(path.toString())
            .setReplicates(report.replicates())
            .addAllReplicatedTables(report.replicated())
            .setVerdict(
                DoctorVerdict.newBuilder()
                    .setSingleWriter(verdict.singleWriter())
                    .addAllLines(verdict.lines()));
    new TreeMap<>(report.facts())
        .forEach((name, value) -> message.addFacts(fact().setName(name).setValue(value)));
    message.addFacts(
        fact()
            .setName("mirror_needs_bytes")
            .setValue(Long.toString(MirrorFiles.neededBytes(path))));
    for (Finding finding : report.findings()) {
      message.addFindings(
          dev.marmot.proto.v1.DoctorFinding.newBuilder()
              .setLevel(finding.level().name())
              .setSubject(finding.subject())
              .setWhat(finding.what())
              .setAdvice(finding.advice()));
    }
    return message.build();
  }

  private static dev.marmot.proto.v1.DoctorFact.Builder fact() {
    return dev.marmot.proto.v1.DoctorFact.newBuilder();
  }

  private String text(Path path, Report report, FileVerdict verdict) {
    String summary =
        printable(verdict.lines(), "\n")
            + (report.replicates() ? "\n" + MirrorSpace.line(path) : "");
    if (!(spec.root().userObject() instanceof Main main && main.verbose())) {
      return summary;
    }
    StringBuilder text = new StringBuilder(summary).append("\n\n");
    TextTable facts = new TextTable();
    new TreeMap<>(report.facts()).forEach((name, value) -> facts.row("  " + name, value));
    facts.appendTo(text);
    for (FindingGroup group : FindingGroup.of(report.findings())) {
      String level = "\n" + group.level() + ", ";
      text.append(level).append(printable(group.lines(), level));
      if (!group.advice().isEmpty()) {
        text.append("\n  -> ").append(RowText.printable(group.advice()));
      }
    }
    return text.toString();
  }

  private static String printable(List<String> lines, String separator) {
    return lines.stream().map(RowText::printable).collect(Collectors.joining(separator));
  }
}
