package dev.marmot.node.control.cli;

import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.backup.store.Holdings;
import dev.marmot.node.backup.store.KeepPolicy;
import dev.marmot.node.backup.store.Pruning;
import dev.marmot.node.backup.store.StoredFile;
import dev.marmot.node.config.FeedOptions;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command that looks into a snapshot store, and asks no node. Confined to the main thread. */
abstract class StoreCommand implements Callable<Integer> {
  private final Environment environment;

  @Parameters(paramLabel = "STORE", description = "Snapshot store directory or URL.")
  private String store = "";

  StoreCommand(Environment environment) {
    this.environment = environment;
  }

  /** Returns what is to be printed. */
  abstract String run(Archive archive) throws IOException;

  @Override
  public final Integer call() throws IOException {
    environment
        .out()
        .println(run(FeedOptions.archive(store, Optional.empty(), environment.variables())));
    return ExitCode.OK.number();
  }

  /** {@code marmot snapshot list}. */
  @Command(
      description = "Lists the stored snapshots and how far each restores.",
      mixinStandardHelpOptions = true)
  static final class ListSnapshots extends StoreCommand {
    @Option(names = "--json", description = "Print one JSON object.")
    private boolean json;

    ListSnapshots(Environment environment) {
      super(environment);
    }

    @Override
    String run(Archive archive) throws IOException {
      Holdings holdings = archive.existingHoldings();
      TextTable table =
          new TextTable()
              .row("HISTORY", "SAVED", "POSITION", "BYTES", "CHANGES TO", "RESTORES UP TO");
      JsonArray all = new JsonArray();
      for (StoredFile snapshot : holdings.snapshots()) {
        long bytes = holdings.bytes(snapshot);
        long reach = holdings.reach(snapshot);
        table.row(
            snapshot.history(),
            snapshot.time().toString(),
            "" + snapshot.position(),
            "%,d".formatted(bytes),
            "" + reach,
            holdings.reachTime(snapshot).toString());
        all.add(
            JsonObject.of(
                "history",
                snapshot.history(),
                "saved",
                snapshot.time(),
                "position",
                snapshot.position(),
                "bytes",
                bytes,
                "changesTo",
                reach,
                "restoresUpTo",
                holdings.reachTime(snapshot)));
      }
      if (json) {
        return JsonObject.of("snapshots", all).encode();
      }
      StringBuilder text = new StringBuilder();
      table.appendTo(text);
      return all.isEmpty()
          ? "no stored snapshot in " + archive.store()
          : text.toString().stripTrailing();
    }
  }

  /** {@code marmot snapshot prune}. */
  @Command(
      description = "Deletes expired data from a snapshot store. Nodes do this on their own.",
      mixinStandardHelpOptions = true)
  static final class Prune extends StoreCommand {
    @Option(
        names = "--keep",
        required = true,
        paramLabel = "Nd/Nw/Nm",
        description = "Retention, as for marmot run --snapshot-keep.")
    private String keep = "";

    @Option(names = "--dry-run", description = "Only list what would be deleted.")
    private boolean dry;

    Prune(Environment environment) {
      super(environment);
    }

    @Override
    String run(Archive archive) throws IOException {
      KeepPolicy policy;
      try {
        policy = KeepPolicy.parse(keep);
      } catch (IllegalArgumentException e) {
        throw new ControlException(
            Kind.INVALID, "keep: %s (got %s)".formatted(e.getMessage(), keep), e);
      }
      Pruning pruning = new Pruning(archive, policy, history -> true);
      if (dry) {
        List<String> surplus = pruning.surplus(archive.existingHoldings(), Instant.now());
        return surplus.stream().map(name -> name + "\n").collect(Collectors.joining())
            + surplus.size()
            + " files would be deleted";
      }
      return pruning.run(archive.existingHoldings(), Instant.now()) + " files deleted";
    }
  }
}
