package dev.marmot.sqlite.file.settings;

import com.google.common.collect.Maps;
import com.google.common.math.IntMath;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.MetaText;
import dev.marmot.sqlite.file.keys.KeyOwner;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The settings that all nodes use (docs/concepts/keys.md#settings). The order log changes them, and
 * the file stores them. A cluster of format 3 or earlier has none. Immutable.
 *
 * @param version 0 for the options with which the file's first node began; then counts the changes
 * @param founders the nodes that take keys before the order log knows them
 * @param defaults for options that a node is not given; in a restored cluster, those of its backup
 * @param reserves by folded name, the rows that a statement can insert within a table's small
 *     blocks, where that is more than usual
 */
public record ClusterSettings(
    long version,
    Set<Integer> founders,
    SharedOptions options,
    SharedOptions defaults,
    Map<String, Integer> reserves) {
  /** The key in {@code __marmot_meta}. Snapshots keep it. */
  public static final String KEY = "settings";

  private static final String VERSION = "version";
  private static final String DEFAULTS = "defaults";
  private static final String FOUNDERS = "founders";
  private static final String RESERVES = "reserves";
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  public ClusterSettings {
    founders = Set.copyOf(founders);
    reserves = Map.copyOf(reserves);
  }

  public ClusterSettings(
      long version, Set<Integer> founders, SharedOptions options, SharedOptions defaults) {
    this(version, founders, options, defaults, Map.of());
  }

  public ClusterSettings(long version, Set<Integer> founders, SharedOptions options) {
    this(version, founders, options, SharedOptions.DEFAULT);
  }

  /** The version that follows the present one. */
  public static ClusterSettings after(Optional<ClusterSettings> present, SharedOptions options) {
    return present
        .map(
            it ->
                new ClusterSettings(it.version + 1, it.founders, options, it.defaults, it.reserves))
        .orElseGet(() -> new ClusterSettings(1, Set.of(), options));
  }

  /**
   * The next version, if small blocks have to grow for these statements. A longer one than any
   * block can hold changes nothing.
   *
   * @param statements by folded name, the rows of a statement that has overrun a table's block
   */
  public Optional<ClusterSettings> fitting(Map<String, Long> statements) {
    Map<String, Integer> next = new HashMap<>(reserves);
    statements.forEach(
        (table, rows) -> {
          if (rows <= KeyOwner.MOST_RESERVE && options.keyReserve().isEmpty()) {
            next.merge(table, IntMath.ceilingPowerOfTwo(rows.intValue()), Math::max);
          }
        });
    return Optional.of(new ClusterSettings(version + 1, founders, options, defaults, next))
        .filter(_ -> !next.equals(reserves));
  }

  /** Whether this is such a version. */
  public boolean follows(Optional<ClusterSettings> present) {
    return version == after(present, options).version;
  }

  /** In the form of a URL's query. */
  public String text() {
    Map<String, String> fields = options.byOption();
    fields.put(VERSION, Long.toString(version));
    fields.put(
        FOUNDERS, founders.stream().sorted().map(String::valueOf).collect(Collectors.joining(" ")));
    if (!defaults.equals(SharedOptions.DEFAULT)) {
      fields.put(DEFAULTS, encode(defaults.byOption()));
    }
    if (!reserves.isEmpty()) {
      fields.put(RESERVES, encode(new TreeMap<>(Maps.transformValues(reserves, String::valueOf))));
    }
    return encode(fields);
  }

  /** In the form of a URL's query. */
  public static String encode(Map<String, String> fields) {
    return fields.entrySet().stream()
        .map(
            it ->
                URLEncoder.encode(it.getKey(), StandardCharsets.UTF_8)
                    + "="
                    + URLEncoder.encode(it.getValue(), StandardCharsets.UTF_8))
        .collect(Collectors.joining("&"));
  }

  /** The other way round. */
  public static Map<String, String> decode(String text) {
    Map<String, String> fields = new HashMap<>();
    for (String field : text.split("&", -1)) {
      int sign = field.indexOf('=');
      fields.put(
          URLDecoder.decode(field.substring(0, Math.max(0, sign)), StandardCharsets.UTF_8),
          URLDecoder.decode(field.substring(sign + 1), StandardCharsets.UTF_8));
    }
    return fields;
  }

  /**
   * Reads a {@link #text}.
   *
   * @throws IllegalArgumentException if it is none
   */
  public static ClusterSettings parse(String text) {
    Map<String, String> fields = decode(text);
    return new ClusterSettings(
        Long.parseLong(fields.getOrDefault(VERSION, "")),
        Stream.of(fields.getOrDefault(FOUNDERS, "").split(" ", -1))
            .filter(it -> !it.isEmpty())
            .map(Integer::valueOf)
            .collect(Collectors.toSet()),
        SharedOptions.of(fields),
        SharedOptions.of(decode(fields.getOrDefault(DEFAULTS, ""))),
        fields.containsKey(RESERVES)
            ? Maps.transformValues(decode(fields.get(RESERVES)), Integer::valueOf)
            : Map.of());
  }

  /** What a file stores, which need not have Marmot's tables. */
  public static Optional<ClusterSettings> load(Connection connection) throws SQLException {
    return MetaText.load(connection, KEY).map(ClusterSettings::parse);
  }

  /** In a transaction. */
  public void save(Connection connection) throws SQLException {
    MetaText.save(connection, KEY, text());
  }

  /** Gives these settings to a file of a new cluster that no store has open. */
  public void saveAsFirst(Path database) {
    DatabaseFile file = new DatabaseFile(database, LOCK_WAIT);
    try (Connection connection = file.connect()) {
      MetaText.commit(connection, "record the settings", KEY, text());
    } catch (SQLException e) {
      throw file.explained("open", e);
    }
  }
}
