package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.ChangePolicyRequest;
import dev.marmot.proto.v1.PolicyReply;
import dev.marmot.proto.v1.PolicyRequest;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code marmot policy}. Confined to the main thread. */
@Command(
    description = "Shows or changes how the cluster resolves concurrent writes.",
    mixinStandardHelpOptions = true)
final class PolicyCommand extends ReplyCommand {
  private PolicyCommand(Environment environment) {
    super(environment);
  }

  static CommandLine line(Environment environment) {
    return new CommandLine(new PolicyCommand(environment))
        .addSubcommand("add", new AddRule(environment))
        .addSubcommand("remove", new RemoveRule(environment));
  }

  @Override
  ExitCode run() {
    return print(this, node().ask(stub -> stub.policy(PolicyRequest.getDefaultInstance())));
  }

  private static ExitCode print(ReplyCommand command, PolicyReply reply) {
    reply.getWarningsList().forEach(warning -> command.note("warning: " + warning));
    command.tell(reply, String.join("\n", reply.getRulesList()));
    return ExitCode.OK;
  }

  /** A kind and its subjects, or whole rules as {@code marmot policy} prints them. */
  private static String rules(List<String> words) {
    String kind = words.get(0).strip();
    if (words.size() == 1 || !kind.chars().allMatch(Character::isLetter)) {
      return String.join(";", words);
    }
    return String.join(";", words.stream().skip(1).map(subject -> kind + " " + subject).toList())
        .replaceAll("(?i),\\s*;" + kind + " ", ",");
  }

  /** {@code marmot policy add}. */
  @Command(description = "Adds rules on all nodes.", mixinStandardHelpOptions = true)
  private static final class AddRule extends ReplyCommand {
    @Parameters(
        arity = "1..*",
        paramLabel = "RULE",
        description =
            "merge, overwrite, disposable, keep, cascade, follow, distinct, report or upsert, and tables; counter or group, and TABLE.COLUMN,... Quote a *.")
    private List<String> words = List.of();

    @Option(names = "--force", description = "Also add rules that have no effect yet.")
    private boolean force;

    private AddRule(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      ChangePolicyRequest request =
          ChangePolicyRequest.newBuilder().setAdd(rules(words)).setForce(force).build();
      return print(this, node().change(stub -> stub.changePolicy(request)));
    }
  }

  /** {@code marmot policy remove}. */
  @Command(description = "Removes rules on all nodes.", mixinStandardHelpOptions = true)
  private static final class RemoveRule extends ReplyCommand {
    @Parameters(arity = "1..*", paramLabel = "RULE", description = "As it was added.")
    private List<String> words = List.of();

    private RemoveRule(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      ChangePolicyRequest request =
          ChangePolicyRequest.newBuilder().setRemove(rules(words)).build();
      return print(this, node().change(stub -> stub.changePolicy(request)));
    }
  }
}
