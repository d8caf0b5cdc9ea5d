package dev.marmot.node.control.cli;

import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code marmot service remove}. Confined to the main thread. */
@Command(
    description =
        "Stops this node and removes its systemd unit. Its data and its state directory stay.",
    mixinStandardHelpOptions = true)
final class ServiceCommand implements Callable<Integer> {
  private final Environment environment;

  @Mixin ClusterOption cluster = new ClusterOption();

  private ServiceCommand(Environment environment) {
    this.environment = environment;
  }

  static CommandLine line(Environment environment) {
    return CommandGroup.of("Manages the unit of init or join with --service.")
        .addSubcommand("remove", new ServiceCommand(environment))
        .addSubcommand("stopped", new StoppedCommand(environment));
  }

  @Override
  public Integer call() throws IOException {
    Optional<StateDirectory> state = new InstalledNode(environment).find();
    Optional<SystemdService> service =
        state.isPresent() ? SystemdService.installed(environment, state.get()) : Optional.empty();
    service
        .orElseThrow(
            () ->
                new ControlException(
                    Kind.INVALID,
                    "cannot remove the service: no unit of `marmot init` or `marmot join` runs this user's node; check --cluster, or run this as root"))
        .remove();
    environment
        .out()
        .printf(
            "Removed %s. The data and %s stay.%nThe node is still a member; to retire it, run `marmot remove` and `marmot certs rotate` on another server.%n",
            service.get().file(), state.get().path());
    return ExitCode.OK.number();
  }
}
