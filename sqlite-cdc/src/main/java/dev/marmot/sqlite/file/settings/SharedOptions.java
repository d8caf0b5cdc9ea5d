package dev.marmot.sqlite.file.settings;

import dev.marmot.sqlite.schema.TablePatterns;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The values of the options that must be equal on all nodes. Immutable.
 *
 * @param keyReserve rows that one statement can insert within a key block; empty for blocks that
 *     shrink when keys are large
 * @param noKeyBlocks tables whose keys are left to SQLite
 * @param conflictRows capacity of the conflict log
 */
public record SharedOptions(OptionalInt keyReserve, TablePatterns noKeyBlocks, int conflictRows) {
  public static final SharedOptions DEFAULT =
      new SharedOptions(OptionalInt.empty(), TablePatterns.NONE, 100_000);

  private static final String RESERVE = "key-reserve";
  private static final String NO_BLOCKS = "no-key-blocks";
  private static final String CONFLICTS = "max-conflicts";

  /** As the command line has them, by option; empty for one that is not set. */
  public SortedMap<String, String> byOption() {
    return new TreeMap<>(
        Map.of(
            RESERVE,
            keyReserve.isPresent() ? Integer.toString(keyReserve.getAsInt()) : "",
            NO_BLOCKS,
            noKeyBlocks.toString(),
            CONFLICTS,
            Integer.toString(conflictRows)));
  }

  /**
   * Reads {@link #byOption}. Unknown options are ignored, and missing ones have their defaults.
   *
   * @throws IllegalArgumentException if a value is unreadable
   */
  public static SharedOptions of(Map<String, String> options) {
    Map<String, String> all = DEFAULT.byOption();
    all.putAll(options);
    String reserve = all.getOrDefault(RESERVE, "");
    List<String> patterns =
        Stream.of(all.getOrDefault(NO_BLOCKS, "").split(",", -1))
            .filter(it -> !it.isEmpty())
            .toList();
    return new SharedOptions(
        reserve.isEmpty() ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(reserve)),
        TablePatterns.of(patterns),
        Integer.parseInt(all.getOrDefault(CONFLICTS, "")));
  }

  /** The same with other defaults for the options that were not given. */
  public SharedOptions withDefaults(SharedOptions defaults, Set<String> given) {
    Map<String, String> own = byOption();
    own.entrySet()
        .removeIf(it -> !given.contains(it.getKey()) && DEFAULT.byOption().entrySet().contains(it));
    defaults.byOption().forEach(own::putIfAbsent);
    return of(own);
  }
}
