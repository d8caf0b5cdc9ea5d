package dev.marmot.node.control.cli;

import dev.marmot.node.common.calls.Faults;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.api.PaneClient;
import dev.marmot.proto.v1.RunningWork;
import dev.marmot.proto.v1.WorkRequest;
import io.grpc.MethodDescriptor;
import java.io.PrintWriter;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;

/** A command that asks a node over its control pane. Confined to the main thread. */
abstract class PaneCommand implements Callable<Integer> {
  private static final long PROGRESS_MILLIS = 250;
  private static final long NOTE_MILLIS = 2_000;

  private final Environment environment;

  @Mixin private PaneOptions pane = new PaneOptions();

  private @Nullable PaneClient client;

  PaneCommand(Environment environment) {
    this.environment = environment;
  }

  /** Checks the options, asks, and prints the answer. */
  abstract ExitCode run() throws InterruptedException;

  /** The node; it is looked for when a command needs it first, which is after its options. */
  final PaneClient node() {
    PaneClient open = client;
    if (open == null) {
      open = pane.open(environment);
      if (printsForPerson()) {
        open.escapeReplies();
      }
      client = open;
    }
    return open;
  }

  /** Whether names in the node's replies need escaping, because they are printed as text. */
  boolean printsForPerson() {
    return !pane.json();
  }

  final PrintWriter out() {
    return environment.out();
  }

  /** Writes a line for a person to standard error. */
  final void note(String line) {
    environment.err().println(line);
    environment.err().flush();
  }

  /** A misspelt filter must not pass for an empty result. */
  final void noteUnknownTable(String name) {
    if (!name.isEmpty()
        && node().status().getTablesList().stream()
            .noneMatch(table -> table.getTable().equalsIgnoreCase(name))) {
      note("note: this node has no table " + RowText.printable(name) + " now");
    }
  }

  /** A table whose last column may be long; on a terminal it is cut. */
  final String fit(CharSequence table) {
    return environment
        .terminal()
        .map(terminal -> terminal.fit(table.toString()))
        .orElseGet(table::toString);
  }

  /** Makes a long call; a terminal shows meanwhile how far it is. */
  final <T> T showing(MethodDescriptor<?, T> call, Function<PaneClient, T> work)
      throws InterruptedException {
    return showing(call, step -> false, work);
  }

  /**
   * The same.
   *
   * @param notable steps that are noted without a terminal too, once, when the call takes long
   */
  final <T> T showing(
      MethodDescriptor<?, T> call, Predicate<String> notable, Function<PaneClient, T> work)
      throws InterruptedException {
    PaneClient node = node();
    CompletableFuture<T> answer = CompletableFuture.supplyAsync(() -> work.apply(node));
    boolean terminal = environment.terminal().isPresent();
    Set<String> noted = new HashSet<>();
    try {
      while (true) {
        try {
          return answer.get(terminal ? PROGRESS_MILLIS : NOTE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
          if (terminal) {
            environment
                .err()
                .append(Terminal.LINE_ANEW)
                .append(fit(progress(call, Terminal::progress)))
                .flush();
          } else {
            Optional.of(progress(call, RunningWork::getStep))
                .filter(notable)
                .filter(noted::add)
                .ifPresent(this::note);
          }
        }
      }
    } catch (ExecutionException e) {
      throw Faults.of(e);
    } finally {
      environment.err().append(terminal ? Terminal.LINE_ANEW : "").flush();
    }
  }

  private String progress(MethodDescriptor<?, ?> call, Function<RunningWork, String> words) {
    try {
      return node().ask(stub -> stub.work(WorkRequest.getDefaultInstance())).getWorkList().stream()
          .filter(work -> work.getWhat().equals(call.getBareMethodName()))
          .map(words)
          .findFirst()
          .orElse("");
    } catch (ControlException e) {
      return String.valueOf(e.getMessage()); // the call itself says what became of it
    }
  }

  @Override
  public final Integer call() throws InterruptedException {
    try {
      return run().number();
    } finally {
      if (client != null) {
        client.close();
      }
    }
  }
}
