package dev.marmot.node.control.cli;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Declares {@code --cluster}, which {@link InstalledNode} gets through the environment. */
final class ClusterOption {
  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description = "Which of this server's clusters; default: the first one.")
  @Nullable String name;
}
