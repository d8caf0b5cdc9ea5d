package dev.marmot.node.control.cli;

import dev.marmot.node.backup.restore.FromStore;
import dev.marmot.node.backup.store.AmbiguousStoreException;
import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.backup.store.Retrieval;
import dev.marmot.node.common.units.Lists;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.apply.backup.BackupSettings;
import dev.marmot.sqlite.control.doctor.Doctor;
import dev.marmot.sqlite.control.doctor.FileVerdict;
import dev.marmot.sqlite.control.doctor.Report;
import dev.marmot.sqlite.file.db.DatabaseFileException;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.schema.Frameworks;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What {@code init} knows about {@code --writers}. No schema proves that several are safe.
 * Immutable.
 *
 * @param primary whether it chooses one; otherwise the operator must choose
 * @param wideKeys see {@link Frameworks#wideKeys}
 */
record WritersChoice(boolean primary, String reason, Optional<String> wideKeys) {
  static final WritersChoice NO_TABLES = new WritersChoice(false, "there are no tables yet");

  private static final String CHOICES =
      """
        --writers primary  One server writes, and another takes over if it fails. Safe for any application.
        --writers all      Every server writes. Two can spend the same balance or take the same job at once.
      With either, --proxy lets any server take a website's requests.""";

  private WritersChoice(boolean primary, String reason) {
    this(primary, reason, Optional.empty());
  }

  /** Returns {@code primary} or {@code all}, as the person at the terminal answers. */
  String ask(Question question) {
    String answer =
        question.isPossible()
            ? question.ask(
                "Which servers may write? Marmot cannot tell: %s.%n%s%nType primary or all:"
                    .formatted(reason, CHOICES))
            : "";
    String word = answer.toLowerCase(Locale.ROOT).replaceFirst("^--writers[ =]*", "");
    if (!word.matches("primary|all")) {
      throw new ControlException(
          Kind.INVALID,
          "writers: must be given, because %s; nothing was set up. Give --writers primary, which is safe for any application, or --writers all, if two servers may change the same balance, stock or job at once"
              .formatted(reason));
    }
    return word;
  }

  static boolean hasPrimary(Map<String, String> options) {
    return options.containsKey("data-dir")
        || options.getOrDefault("writers", "").strip().equalsIgnoreCase("primary");
  }

  /** Empty unless Marmot runs an application or is its proxy. */
  static Optional<WritersChoice> application(Map<String, String> options) {
    return Stream.of("exec", "proxy")
        .filter(options::containsKey)
        .findFirst()
        .map(
            name ->
                new WritersChoice(
                    true, "an application under --" + name + " may expect to be the only one"));
  }

  /**
   * @param tables how the reason names those that need one writer
   */
  static WritersChoice of(
      FileVerdict verdict, Frameworks frameworks, String tables, Map<String, String> options) {
    WritersChoice choice =
        (verdict.singleWriter() ? Optional.of("of " + tables) : contention(frameworks))
            .map(reason -> new WritersChoice(true, reason))
            .or(() -> application(options))
            .orElseGet(
                () ->
                    new WritersChoice(
                        false,
                        "the tables do not show whether the application tolerates conflicts"));
    return new WritersChoice(choice.primary, choice.reason, frameworks.wideKeys());
  }

  /** Completes the options with those of a backup. */
  static void inherit(BackupSettings backup, Map<String, String> options) {
    Map<String, String> inherited = new HashMap<>(backup.options());
    if (options.containsKey("writers")) {
      inherited.remove("standby-writes");
    }
    inherited.forEach(options::putIfAbsent);
  }

  /** What several writers would do to queues and locks; empty if there are none. */
  static Optional<String> contention(Frameworks frameworks) {
    return Optional.of(frameworks.queuesAndLocks())
        .filter(tables -> !tables.isEmpty())
        .map(
            tables ->
                "two writing nodes could take the same job or lock in "
                    + String.join(", ", tables));
  }

  /**
   * Examines a temporary copy on the database's volume. The node restores later, perhaps as another
   * user.
   */
  static WritersChoice of(Archive store, Path database, Map<String, String> options) {
    Path volume =
        Stream.iterate(database, path -> path.resolveSibling(""))
            .filter(Files::isDirectory)
            .findFirst()
            .orElseThrow();
    try {
      Path scratch = Files.createTempDirectory(volume, "marmot-init-");
      try {
        Path copy = scratch.resolve("restored.db");
        var unused = new Retrieval(store, step -> {}).restore(FromStore.point(options), copy);
        inherit(BackupSettings.of(copy), options);
        if (options.containsKey("writers")) {
          return new WritersChoice(true, "the store's cluster had one");
        }
        Report report =
            new Doctor(TablePatterns.of(Lists.parse(options.getOrDefault("exclude", ""))), true)
                .examine(copy);
        return of(
            FileVerdict.of(database.toString(), report, false),
            Frameworks.of(copy, report.replicated()),
            "the tables in the store, as `marmot doctor` explains",
            options);
      } finally {
        FileTrees.delete(scratch);
      }
    } catch (AmbiguousStoreException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    } catch (IOException | SqliteReplicationException | DatabaseFileException e) {
      // Only the node's service may have the store's credentials.
      return new WritersChoice(
          false, "the store's tables cannot be checked (%s)".formatted(e.getMessage()));
    }
  }
}
