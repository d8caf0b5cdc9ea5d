package dev.marmot.sqlite.file.db;

import java.io.IOException;
import java.lang.management.ClassLoadingMXBean;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Detects a second copy of sqlite-jdbc's native library in this process. Thread-safe.
 *
 * <p>POSIX locks belong to the process, so two copies do not exclude each other, and either drops
 * the other's locks when it closes the file (sqlite.org/howtocorrupt.html). A copy counts as soon
 * as it is loaded: by the time it has opened the file, commits may be lost.
 */
public final class SqliteCopies {
  private static final Path MAPS = Path.of("/proc/self/maps");
  private static final Pattern LIBRARY = Pattern.compile("/.*sqlitejdbc[^/\\s]*");
  private static final Map<Path, Integer> GUARDED = new ConcurrentHashMap<>();

  private static long classesAtScan = -1;
  private static List<String> libraries = List.of();

  private SqliteCopies() {}

  /** From now on a second copy is a fault for this file. Each call needs a {@link #release}. */
  public static void guard(Path database) {
    GUARDED.merge(database.toAbsolutePath(), 1, Integer::sum);
  }

  public static void release(Path database) {
    GUARDED.computeIfPresent(database.toAbsolutePath(), (file, n) -> n > 1 ? n - 1 : null);
  }

  /** Why Marmot must not touch a guarded file, with the remedy; empty when it may. Cheap. */
  public static Optional<String> fault(Path database) {
    if (GUARDED.isEmpty() || !GUARDED.containsKey(database.toAbsolutePath())) {
      return Optional.empty();
    }
    List<String> loaded = loaded();
    if (loaded.size() < 2) {
      return Optional.empty();
    }
    return Optional.of(
        ("cannot use %s: this process has loaded sqlite-jdbc %d times (%s), and copies of SQLite"
                + " ignore each other's locks and lose commits; keep one sqlite-jdbc jar, in a class"
                + " loader that Marmot and the application share, and restart the process, or run"
                + " Marmot as a sidecar")
            .formatted(database, loaded.size(), String.join(", ", loaded)));
  }

  /** Throws a {@link DatabaseFileException} with the {@link #fault}. */
  public static void check(Path database) {
    Optional<String> fault = fault(database);
    if (fault.isPresent()) {
      throw new DatabaseFileException(fault.get());
    }
  }

  /**
   * A new copy loads classes between its library and its first statement, so a scan is due only
   * when the number of classes has changed. Two copies, once seen, are remembered.
   */
  private static synchronized List<String> loaded() {
    ClassLoadingMXBean loading = ManagementFactory.getClassLoadingMXBean();
    long classes = loading.getTotalLoadedClassCount();
    if (classes != classesAtScan && libraries.size() < 2) {
      libraries = libraries(Files.isReadable(MAPS) ? fromProc() : fromJvm());
      classesAtScan = classes;
    }
    return libraries;
  }

  static List<String> libraries(String mappings) {
    return mappings
        .lines()
        .filter(line -> line.contains("sqlitejdbc"))
        .flatMap(line -> LIBRARY.matcher(line).results())
        .map(MatchResult::group)
        .distinct()
        .toList();
  }

  private static String fromProc() {
    try {
      return new String(Files.readAllBytes(MAPS), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw cannotList(e);
    }
  }

  /** What {@code jcmd VM.dynlibs} prints, for systems without {@code /proc}. */
  static String fromJvm() {
    try {
      ObjectName commands = new ObjectName("com.sun.management:type=DiagnosticCommand");
      return String.valueOf(
          ManagementFactory.getPlatformMBeanServer()
              .invoke(commands, "vmDynlibs", new Object[0], new String[0]));
    } catch (JMException e) {
      throw cannotList(e);
    }
  }

  private static DatabaseFileException cannotList(Exception cause) {
    return new DatabaseFileException(
        "cannot list the native libraries of this process: %s; if it has only one sqlite-jdbc, set the option allow-second-sqlite"
            .formatted(cause),
        cause);
  }
}
