package dev.marmot.node.control.cli;

import dev.marmot.directory.DirectoryDoctor;
import dev.marmot.directory.Exclusions;
import dev.marmot.node.cluster.join.Applicant;
import dev.marmot.node.common.text.Escapes;
import dev.marmot.node.common.text.TextFiles;
import dev.marmot.node.common.trust.JoinToken;
import dev.marmot.node.common.units.Lists;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.FileFaults;
import dev.marmot.sqlite.file.content.DataSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** {@code marmot join} with a token. Confined to the main thread. */
final class TokenJoin {
  private static final String VARIABLE = "MARMOT_TOKEN";
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  @Option(
      names = "--token",
      paramLabel = "TOKEN",
      description =
          "From marmot init or marmot token create. Other users can see a command line, so prefer MARMOT_TOKEN or a file.")
  private @Nullable String text;

  @Option(names = "--token-file", paramLabel = "FILE", description = "File with the token.")
  private @Nullable Path file;

  @Option(
      names = "--replace",
      paramLabel = "N",
      description =
          "Take the place of node N, which must be down. Writes that it had not replicated are lost.")
  private @Nullable String replace;

  @Option(names = "--yes", description = "Do not ask before existing data is replaced.")
  private boolean yes;

  /** False for the command line that addresses a node with {@code --follow}. */
  boolean isWanted(Environment environment) {
    ParseResult given = command.commandLine().getParseResult();
    return !given.matchedPositionals().isEmpty()
        || given.matchedOptions().stream()
            .anyMatch(option -> !option.longestName().matches("--(to|pane|json|verbose)"))
        || (environment.variable(VARIABLE).isPresent() && !addressesNode());
  }

  private boolean addressesNode() {
    return Stream.of("--pane", "--json")
        .anyMatch(command.commandLine().getParseResult()::hasMatchedOption);
  }

  void run(Environment environment, SetupOptions flags, String to)
      throws IOException, GeneralSecurityException, InterruptedException {
    if (addressesNode()) {
      throw new ControlException(
          Kind.INVALID,
          "--pane and --json are for a node with --follow; a new node's control API is set with --bind-pane");
    }
    List<Address> members =
        Lists.parse(to).stream()
            .map(one -> OwnAddress.parse("to", one, NodeConfigLoader.DEFAULT_BIND.port()))
            .toList();
    if (members.isEmpty()) {
      throw new ControlException(Kind.INVALID, "to: must be the address of a server");
    }
    int replaced = replace == null ? 0 : Numbers.node("replace", replace);
    Optional<JoinToken> token = token(environment);
    ServerSetup setup = new ServerSetup(environment, flags);
    if (token.isPresent()
        && Files.exists(setup.state.certificates().authority())
        && !setup.state.pin().equals(token.get().pin())) {
      throw setup.otherNode("a node of another cluster");
    }
    NodeId node =
        setup.isRepeated()
            ? resume(setup, members.get(0), replaced)
            : enroll(
                environment,
                setup,
                new Applicant(
                    members,
                    token.orElseThrow(
                        () ->
                            new ControlException(
                                Kind.INVALID,
                                "token: is required, in --token, --token-file or MARMOT_TOKEN; `marmot token create` on a server prints one")),
                    setup.isWitness(),
                    reason -> environment.err().println("retrying: " + Escapes.line(reason))),
                replaced);
    if (replaced > 0 && !setup.hasStarted()) {
      StateDirectory.write(setup.state.replacing(), "");
    }
    setup.warnOfDirectory();
    setup.save(node);
    setup.start(List.of());
  }

  private Optional<JoinToken> token(Environment environment) {
    if (text != null && file != null) {
      throw new ControlException(Kind.INVALID, "token: give either --token or --token-file");
    }
    try {
      return Optional.ofNullable(file == null ? text : TextFiles.read(file))
          .or(() -> environment.variable(VARIABLE))
          .map(JoinToken::parse);
    } catch (IOException e) {
      throw new ControlException(Kind.INVALID, "token-file: " + FileFaults.advice(e), e);
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, "cannot join: " + e.getMessage(), e);
    }
  }

  /** It has its certificate, so the token may have expired. */
  private static NodeId resume(ServerSetup setup, Address member, int replaced) throws IOException {
    int id = setup.storedId().value();
    if (replaced > 0 ? replaced != id : !setup.options.containsKey("join") && !setup.isMoved()) {
      throw setup.otherNode("node " + id);
    }
    if (!setup.hasStarted() || setup.isMoved()) {
      setup.options.put("join", member.toString());
    }
    var unused = setup.check(OwnAddress::detect);
    setup.createDirectories();
    return new NodeId(id);
  }

  private NodeId enroll(
      Environment environment, ServerSetup setup, Applicant applicant, int replaced)
      throws IOException, GeneralSecurityException, InterruptedException {
    Map<String, String> options = setup.options;
    List<String> missing =
        applicant.required().stream().filter(name -> !options.containsKey(name)).toList();
    if (!missing.isEmpty()) {
      throw new ControlException(
          Kind.INVALID,
          "cannot join without --%s: the cluster's servers have that, and paths, commands and addresses are never taken from another server; see `marmot token create` and `marmot config show` there"
              .formatted(String.join(" and --", missing)));
    }
    String host = applicant.localAddress().getHostAddress().replaceFirst("%.*", "");
    applicant.settings().forEach(options::putIfAbsent);
    options.put("join", applicant.member().toString());
    Address advertise = setup.check(() -> host);
    confirmReplacement(environment, options, applicant.dataBytes());
    setup.createDirectories();
    NodeId node = applicant.enroll(setup.state, advertise, replaced);
    setup.checkNoEarlierNode(node);
    return node;
  }

  /** The data is only set aside, so a script that cannot answer is warned and goes on. */
  private void confirmReplacement(
      Environment environment, Map<String, String> options, Optional<Long> cluster)
      throws IOException, InterruptedException {
    String data = options.getOrDefault("data-dir", options.get("db-path"));
    if (data == null || !Files.exists(Path.of(data))) {
      return;
    }
    long own =
        options.containsKey("data-dir")
            ? DirectoryDoctor.examine(
                    Path.of(data), new Exclusions(Lists.parse(options.getOrDefault("exclude", ""))))
                .bytes()
            : DataSize.ofDatabase(Path.of(data));
    if (own == 0) {
      return;
    }
    environment
        .err()
        .println(
            RowText.printable(
                "warning: %s has %,d bytes of data. Joining replaces it with the cluster's, and sets it aside."
                    .formatted(data, own)));
    cluster
        .filter(bytes -> bytes < own / 2)
        .ifPresent(
            bytes ->
                environment
                    .err()
                    .printf(
                        "warning: the cluster %s. If this server has the real data, run `marmot init` here, and join the others to it.%n",
                        bytes == 0 ? "is empty" : "has only %,d bytes".formatted(bytes)));
    Question question = new Question(environment);
    if (!yes && question.isPossible()) {
      question.confirmUnlessSilent("Replace it?", PATIENCE);
    }
  }
}
