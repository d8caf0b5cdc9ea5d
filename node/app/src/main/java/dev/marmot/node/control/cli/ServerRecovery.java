package dev.marmot.node.control.cli;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.cluster.join.Founder;
import dev.marmot.node.cluster.start.ForcedRecovery;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * {@code marmot recover} on a server from {@code init} or {@code join}, from the running node to
 * the command for the other servers. It can be repeated. Confined to the main thread.
 *
 * @param directory the node's Raft directory
 */
record ServerRecovery(
    Environment environment, Map<String, String> options, Path directory, Path data) {
  void run(boolean yes) throws IOException, GeneralSecurityException, InterruptedException {
    StateDirectory state = StateDirectory.of(options).orElseThrow();
    Optional<SystemdService> service = SystemdService.installed(environment, state);
    Optional<ProcessHandle> running = NodeDirectory.user(directory);
    String owner = Files.getOwner(directory).getName();
    boolean asOwner = owner.equals(System.getProperty("user.name"));
    if (!asOwner && service.isEmpty()) {
      throw new ControlException(
          Kind.INVALID,
          "cannot recover: the node belongs to the user %s; run this command as that user"
              .formatted(owner));
    }
    ForcedRecovery.checkAlone(
        new NodeId(Numbers.node("node-id", options.getOrDefault("node-id", ""))),
        directory,
        state.servers());
    if (!yes) {
      environment
          .out()
          .println(
              "This server will continue alone. What only the others had is lost, and they must stay off.");
      new Question(environment).confirm("Are they lost for good?");
    }
    service.ifPresent(SystemdService::stop);
    running.ifPresent(
        node -> {
          node.destroy();
          var unused = node.onExit().join();
        });
    if (asOwner) {
      environment.out().print(RecoverCommand.text(ForcedRecovery.preview(directory, data), data));
      var unused = ForcedRecovery.run(directory, data);
    } else {
      service
          .get()
          .runAsOwner(
              "recover",
              "--force-new-cluster",
              "--yes",
              "--raft-path=" + directory.getParent(),
              data.toString())
          .lines()
          .takeWhile(line -> !line.contains("Start it as before"))
          .forEach(environment.out()::println);
    }
    StartProgress progress =
        new StartProgress(
            environment,
            options,
            JoinText.of(
                Founder.beginAgain(state),
                List.of(options.getOrDefault("advertise", "")),
                options,
                service.map(it -> it.flags()).orElse("")));
    if (service.isPresent()) {
      service.get().assign(state.registry());
    }
    progress.start(state, service, false);
  }
}
