package dev.marmot.node.control.cli;

import dev.marmot.node.backup.restore.FromStore;
import dev.marmot.node.backup.store.AmbiguousStoreException;
import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.backup.store.Retrieval;
import dev.marmot.node.common.units.Lists;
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
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The value of {@code --writers} that {@code init} chooses for a database. Immutable.
 *
 * @param wideKeys see {@link Frameworks#wideKeys}
 */
record WritersChoice(String writers, String reason, Optional<String> wideKeys) {
  static final WritersChoice NO_TABLES = new WritersChoice("all", "there are no tables yet");

  private WritersChoice(String writers, String reason) {
    this(writers, reason, Optional.empty());
  }

  /** Empty unless Marmot runs an application or is its proxy. */
  static Optional<WritersChoice> application(Map<String, String> options) {
    return Stream.of("exec", "proxy")
        .filter(options::containsKey)
        .findFirst()
        .map(
            name ->
                new WritersChoice(
                    "primary",
                    "an application under --" + name + " may expect to be the only one"));
  }

  /**
   * @param tables how the reason names those that need one writer
   */
  static WritersChoice of(
      FileVerdict verdict, Frameworks frameworks, String tables, Map<String, String> options) {
    WritersChoice choice =
        (verdict.singleWriter() ? Optional.of("of " + tables) : contention(frameworks))
            .map(reason -> new WritersChoice("primary", reason))
            .or(() -> application(options))
            .orElseGet(
                () ->
                    new WritersChoice(
                        "all", "no table numbers its own rows or keeps counts by triggers"));
    return new WritersChoice(choice.writers, choice.reason, frameworks.wideKeys());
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
          return new WritersChoice("primary", "the store's cluster had one");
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
          "all",
          "the store's tables cannot be checked (%s); run `marmot doctor` once the node is ready"
              .formatted(e.getMessage()));
    }
  }
}
