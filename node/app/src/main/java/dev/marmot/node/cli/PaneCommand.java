package dev.marmot.node.cli;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.Faults;
import dev.marmot.node.control.PaneClient;
import dev.marmot.proto.v1.WorkRequest;
import io.grpc.MethodDescriptor;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;

/** A command that asks a node over its control pane. Confined to the main thread. */
abstract class PaneCommand implements Callable<Integer> {
  private static final long PROGRESS_MILLIS = 250;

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
    PaneClient node = node();
    if (environment.terminal().isEmpty()) {
      return work.apply(node);
    }
    CompletableFuture<T> answer = CompletableFuture.supplyAsync(() -> work.apply(node));
    try {
      while (true) {
        try {
          return answer.get(PROGRESS_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
          environment.err().append(Terminal.LINE_ANEW).append(fit(progress(call))).flush();
        }
      }
    } catch (ExecutionException e) {
      throw Faults.of(e);
    } finally {
      environment.err().append(Terminal.LINE_ANEW).flush();
    }
  }

  private String progress(MethodDescriptor<?, ?> call) {
    try {
      return node().ask(stub -> stub.work(WorkRequest.getDefaultInstance())).getWorkList().stream()
          .filter(work -> work.getWhat().equals(call.getBareMethodName()))
          .map(Terminal::progress)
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
