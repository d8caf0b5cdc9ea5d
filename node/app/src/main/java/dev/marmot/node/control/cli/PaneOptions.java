package dev.marmot.node.control.cli;

import dev.marmot.node.config.Address;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.api.PaneClient;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** How a command finds the node that it asks. Confined to the main thread. */
final class PaneOptions {
  private static final String DEFAULT = "localhost:6010";

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command = CommandSpec.create();

  @Option(
      names = "--pane",
      paramLabel = "HOST:PORT",
      description =
          "Control API address of the node; default: the one set up on this server, or "
              + DEFAULT
              + ". Prefix with https:// for TLS. May also precede the command.")
  private @Nullable String pane;

  @Mixin ClusterOption cluster = new ClusterOption();

  PaneClient open(Environment environment) {
    Optional<String> given = address();
    String address = given.orElse(DEFAULT);
    InstalledNode installed = new InstalledNode(environment);
    boolean explicit = given.isPresent() && environment.authorization().isSet();

    try {
      Address node = Address.parse(address.replaceFirst("^https?://(.*?)/?$", "$1"));
      // A local node's key goes to no other address.
      Map<String, String> local =
          given.isEmpty() ? installed.options() : explicit ? Map.of() : installed.optionsAt(node);
      if (!local.isEmpty()) {
        return installed.open(local);
      }
      return PaneClient.open(
          node,
          environment.authorization(),
          address.startsWith("https://")
              ? Optional.of(environment.clientTls(node.host(), Optional.empty()))
              : Optional.empty());
    } catch (IllegalArgumentException e) {
      throw new ControlException(
          Kind.INVALID, "pane: " + e.getMessage() + " (got " + address + ")", e);
    }
  }

  private Optional<String> address() {
    String before = ((Main) command.root().userObject()).pane();
    OptionSpec ofParent = command.parent() == null ? null : command.parent().findOption("--pane");
    if (before == null && ofParent != null) {
      before = ofParent.getValue(); // as in `marmot conflicts --pane X restore 7`
    }
    if (pane != null && before != null && !pane.equals(before)) {
      throw new ControlException(
          Kind.INVALID,
          "pane: is given twice, as %s and as %s; give one of them".formatted(before, pane));
    }
    return Optional.ofNullable(pane != null ? pane : before);
  }

  /** Whether the command was given {@code --json}. */
  boolean json() {
    OptionSpec json = command.findOption("--json");
    return json != null && Boolean.TRUE.equals(json.getValue());
  }
}
