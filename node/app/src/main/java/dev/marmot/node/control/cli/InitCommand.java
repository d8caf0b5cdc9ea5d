package dev.marmot.node.control.cli;

import dev.marmot.directory.DirectoryDoctor;
import dev.marmot.directory.Exclusions;
import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.cluster.join.Founder;
import dev.marmot.node.common.trust.JoinToken;
import dev.marmot.node.common.units.Lists;
import dev.marmot.node.config.Address;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.DoctorReport;
import dev.marmot.sqlite.apply.backup.BackupSettings;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.control.doctor.Doctor;
import dev.marmot.sqlite.control.doctor.FileVerdict;
import dev.marmot.sqlite.control.doctor.Report;
import dev.marmot.sqlite.file.db.Extensions;
import dev.marmot.sqlite.machine.store.SureRules;
import dev.marmot.sqlite.machine.store.Unsupported;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Frameworks;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code marmot init}. Confined to the main thread. */
@Command(
    description =
        "Sets up and starts the first server of a cluster. Checks the data, creates a CA, credentials and the configuration, and prints the command for the other servers. Takes the options of marmot run, too, and can be repeated.",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    abbreviateSynopsis = true)
final class InitCommand implements Callable<Integer> {
  private static final String KEY_RESERVE = "1000";

  private final Environment environment;

  @Mixin private SetupOptions flags = new SetupOptions();

  @Option(
      names = "--force",
      description = "Continue although part of the data cannot be replicated.")
  private boolean force;

  InitCommand(Environment environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws IOException, GeneralSecurityException, InterruptedException {
    ServerSetup setup = new ServerSetup(environment, flags);
    boolean alone = setup.state.servers().isEmpty();
    if (setup.options.containsKey("join") || (!alone && !setup.isRepeated())) {
      throw setup.otherNode("a node that has joined a cluster");
    }
    Address advertise = setup.check(OwnAddress::detect);
    if (!setup.hasStarted()) {
      setup.checkNoEarlierNode(Founder.NODE);
    }
    if (!alone || setup.hasStarted()) {
      setup.warnOfDirectory();
      if (setup.addsApplicationToAllWriters()) {
        print(
            List.of(
                "warning: this cluster was set up for all nodes to write, each with a copy of the application; for one copy, run `marmot writers primary`"));
      }
    } else if (!examine(setup) && !force) {
      new Failure(
              ExitCode.FINDINGS,
              "nothing was set up; fix the problems above, leave those parts out with --exclude, or give --force")
          .print(environment.err(), false);
      return ExitCode.FINDINGS.number();
    }
    setup.createDirectories();
    if (!setup.isRepeated()) {
      Founder.create(setup.state, advertise);
    }
    Optional<JoinToken> token = alone ? Founder.firstToken(setup.state) : Optional.empty();
    setup.save(Founder.NODE);
    List<String> next =
        new ArrayList<>(alone ? SiteAdvice.balancer(advertise.host(), setup.options) : List.of());
    next.addAll(
        token
            .map(
                it ->
                    JoinText.of(
                        it, List.of(advertise.toString()), setup.options, setup.serviceFlags()))
            .orElse(List.of("To add a server: marmot token create")));
    setup.start(next);
    return ExitCode.OK.number();
  }

  /** Prints the verdict and chooses the writers; returns whether everything replicates. */
  private boolean examine(ServerSetup setup) throws IOException {
    Map<String, String> options = setup.options;
    if (setup.addsApplicationToAllWriters()) {
      options.remove("writers");
    }
    List<String> excluded = Lists.parse(options.getOrDefault("exclude", ""));
    String directory = options.get("data-dir");
    Path data = Path.of(directory != null ? directory : options.getOrDefault("db-path", ""));
    if (directory != null && !Files.exists(data)) {
      print(List.of(data + " does not exist yet, so there is nothing to check."));
      return true;
    }
    if (directory != null) {
      DoctorReport report =
          DirectoryVerdict.of(data, DirectoryDoctor.examine(data, new Exclusions(excluded)));
      print(report.getVerdict().getLinesList());
      print(
          List.of(
              "Writers: one primary, because a directory is copied by pages and files, which cannot merge."));
      return report.getReplicates();
    }
    Extensions.add(
        Lists.parse(options.getOrDefault("load-extension", "")).stream().map(Path::of).toList());
    if (!Files.exists(data)) {
      examineMissing(data, setup);
      return true;
    }
    return examineDatabase(data, TablePatterns.of(excluded), options);
  }

  /** A new cluster does not start with them. One option can make them replicate after all. */
  private void excludeUnsupported(
      Path database, TablePatterns excluded, Map<String, String> options) {
    List<String> tables =
        !Files.exists(database) || options.containsKey("version-dependent-tables")
            ? List.of()
            : Unsupported.in(database, excluded).stream()
                .map(DatabaseSchema.RefusedTable::table)
                .sorted()
                .toList();
    if (!tables.isEmpty()) {
      options.merge(
          "exclude",
          tables.stream()
              .map(it -> it.replaceAll("[*?\\[]", "[$0]").replaceAll("[,\\s]", "?"))
              .collect(Collectors.joining(",")),
          (given, more) -> given + "," + more);
      print(
          List.of(
              "Excluded, so that each server keeps its own rows: " + String.join(", ", tables)));
    }
  }

  private boolean examineDatabase(
      Path database, TablePatterns excluded, Map<String, String> options) throws IOException {
    Report report = new Doctor(excluded, true).examine(database);
    BackupSettings restored = BackupSettings.of(database);
    WritersChoice.inherit(restored, options);
    if (!restored.words().isEmpty()) {
      print(List.of("The database brings " + String.join(", ", restored.words()) + "."));
    }
    Frameworks frameworks = Frameworks.of(database, report.replicated());
    List<PolicyRule> sure = SureRules.of(frameworks);
    report = report.given(sure);
    Optional<String> contention = WritersChoice.contention(frameworks);
    boolean onePrimary = WritersChoice.hasPrimary(options);
    FileVerdict verdict = FileVerdict.of(database.toString(), report, onePrimary);
    if (!options.containsKey("writers") && !verdict.singleWriter() && contention.isPresent()) {
      verdict = FileVerdict.of(database.toString(), report, true); // it must not advise all writers
    }
    print(
        verdict.lines().stream()
            .map(line -> line.replaceFirst("^--verbose", "marmot doctor --verbose"))
            .toList());
    if (!report.replicates()) {
      if (!force) {
        return false;
      }
      excludeUnsupported(database, excluded, options);
    }
    if (!options.containsKey("writers")) {
      choose(WritersChoice.of(verdict, frameworks, "the tables above", options), options);
    } else {
      contention
          .filter(why -> !onePrimary)
          .ifPresent(
              why -> print(List.of("warning: " + why + "; --writers primary prevents that")));
      reserveKeys(frameworks.wideKeys(), options);
    }
    if (!restored.with(sure).equals(restored)) {
      print(
          List.of(
              "Using the rule `disposable` for %s, since a cache may lose rows."
                  .formatted(String.join(", ", frameworks.caches()))));
    }
    if (!WritersChoice.hasPrimary(options)) {
      print(List.of(MirrorSpace.line(database)));
    }
    print(List.of(SiteAdvice.files(database, options)));
    return report.replicates();
  }

  private void examineMissing(Path database, ServerSetup setup) {
    Map<String, String> options = setup.options;
    Optional<Archive> store = setup.trialConfig().feed().restoreFrom();
    if (store.isEmpty() && !options.containsKey("create-db")) {
      throw new ControlException(
          Kind.INVALID,
          "db-path: %s does not exist; correct the path, or begin with an empty database with --create-db"
              .formatted(database));
    }
    print(
        List.of(
            database
                + " does not exist yet, so "
                + (store.isEmpty() ? "there is nothing to check." : "it comes from the store.")));
    if (!options.containsKey("writers")) {
      choose(
          WritersChoice.application(options)
              .or(() -> store.map(it -> WritersChoice.of(it, database, options)))
              .orElse(WritersChoice.NO_TABLES),
          options);
    }
  }

  private void choose(WritersChoice choice, Map<String, String> options) {
    if (choice.primary()) {
      options.put("writers", "primary");
      print(
          List.of(
              "Using --writers primary, because %s. `marmot writers` changes that later."
                  .formatted(choice.reason())));
    } else {
      options.put("writers", choice.ask(new Question(environment)));
    }
    reserveKeys(choice.wideKeys(), options);
  }

  /** Also with one primary, since the cluster can switch to all writers later. */
  private void reserveKeys(Optional<String> framework, Map<String, String> options) {
    if (framework.isPresent() && options.putIfAbsent("key-reserve", KEY_RESERVE) == null) {
      print(
          List.of(
              "Using --key-reserve %s, because %s has 64-bit keys: bulk inserts keep their ids, and ids can exceed 2^31."
                  .formatted(KEY_RESERVE, framework.get())));
    }
  }

  private void print(List<String> lines) {
    lines.forEach(line -> environment.out().println(RowText.printable(line)));
  }
}
