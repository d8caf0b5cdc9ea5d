package dev.marmot.node.control.cli;

import dev.marmot.node.backup.store.AmbiguousStoreException;
import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.backup.store.ObjectStore;
import dev.marmot.node.backup.store.RestorePoint;
import dev.marmot.node.backup.store.Retrieval;
import dev.marmot.node.common.text.TextFiles;
import dev.marmot.node.common.units.Times;
import dev.marmot.node.config.FeedOptions;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.RestoreRequest;
import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** What is taken from a snapshot store. Confined to the main thread. */
final class RestoreOptions {
  @Option(
      names = "--at",
      paramLabel = "TIME",
      description = "Point in time in a store, such as 2026-11-28T05:00; UTC by default.")
  private @Nullable String time;

  @Option(names = "--at-position", paramLabel = "N", description = "Order log position in a store.")
  private @Nullable Long position;

  @Option(
      names = "--history",
      paramLabel = "NAME",
      description = "Cluster history in a store; needed if it has unrelated clusters.")
  private @Nullable String history;

  @Option(
      names = "--snapshot-key",
      paramLabel = "FILE",
      description = "Secret age key that decrypts the store.")
  private @Nullable String key;

  /** Whether a store is meant, and no single file. */
  boolean isStore(String source) {
    boolean store = ObjectStore.isUrl(source) || Files.isDirectory(Path.of(source));
    if (!store && !point().equals(RestorePoint.NEWEST)) {
      throw new ControlException(
          Kind.INVALID,
          "cannot choose a moment in %s: it is not a snapshot store; leave the option out"
              .formatted(source));
    }
    return store;
  }

  /** Makes the database; returns what it is, in words. */
  String restore(Environment environment, String store, Path target) throws IOException {
    Archive archive = FeedOptions.archive(store, Optional.ofNullable(key), environment.variables());
    Consumer<String> progress =
        words ->
            environment
                .terminal()
                .ifPresent(
                    terminal -> environment.err().append(Terminal.LINE_ANEW).append(words).flush());
    try {
      Retrieval.Restored done = new Retrieval(archive, progress).restore(point(), target);
      done.warnings()
          .forEach(
              it ->
                  environment
                      .err()
                      .append(environment.terminal().isPresent() ? Terminal.LINE_ANEW : "")
                      .println("warning: " + it));
      environment.err().flush();
      return "position %d of %s in history %s, from the stored snapshot at position %d"
          .formatted(
              done.position(), done.time(), done.snapshot().history(), done.snapshot().position());
    } catch (AmbiguousStoreException e) {
      Question question = new Question(environment);
      String answer =
          question.isPossible()
              ? question.ask(String.valueOf(e.getMessage()).replace("; ", "\n  ") + "\nHistory:")
              : "";
      if (answer.isEmpty()) {
        throw e;
      }
      history = answer;
      return restore(environment, store, target);
    } finally {
      progress.accept("");
    }
  }

  /** The same choice for a node. Its user may be unable to read the key's file. */
  RestoreRequest.Builder request() {
    RestoreRequest.Builder request = RestoreRequest.newBuilder();
    RestorePoint point = point();
    point.history().ifPresent(request::setHistory);
    point.time().map(Instant::toString).ifPresent(request::setAt);
    point.position().ifPresent(request::setAtPosition);
    try {
      return key == null ? request : request.setSnapshotKey(TextFiles.read(Path.of(key)));
    } catch (IOException e) {
      throw new ControlException(Kind.INVALID, "snapshot-key: " + FileFaults.advice(e), e);
    }
  }

  private RestorePoint point() {
    return new RestorePoint(
        Optional.ofNullable(history),
        Optional.ofNullable(time).map(RestoreOptions::instant),
        Optional.ofNullable(position));
  }

  private static Instant instant(String text) {
    return Numbers.read("at", text, time -> Times.parse(time, Instant.now()));
  }
}
