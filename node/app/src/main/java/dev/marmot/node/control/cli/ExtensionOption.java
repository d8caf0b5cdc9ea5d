package dev.marmot.node.control.cli;

import dev.marmot.node.common.units.Lists;
import dev.marmot.sqlite.file.db.Extensions;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Option;

/** The SQLite extensions of a command that opens a database itself. Confined to the main thread. */
final class ExtensionOption {
  @Option(
      names = "--load-extension",
      paramLabel = "FILE",
      description = "SQLite extensions, as for marmot run.")
  private List<String> libraries = List.of();

  void load() {
    Extensions.add(Lists.parse(libraries).stream().map(Path::of).toList());
  }
}
