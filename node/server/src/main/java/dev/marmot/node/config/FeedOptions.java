package dev.marmot.node.config;

import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.backup.store.KeepPolicy;
import dev.marmot.node.backup.store.ObjectStore;
import dev.marmot.node.backup.store.Packing;
import dev.marmot.node.common.units.Booleans;
import dev.marmot.node.common.units.Durations;
import dev.marmot.node.common.units.Sizes;
import dev.marmot.node.feed.sink.SinkSpec;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the options of the feed and of the snapshot store, also as Marmot 0.4 to 0.6 called them.
 * Confined to one thread.
 */
public final class FeedOptions {
  public static final String DEFAULT_SIZE = "1GiB";
  public static final Duration DEFAULT_AGE = Duration.ofDays(7);
  public static final Duration DEFAULT_EVERY = Duration.ofHours(6);
  public static final Duration DEFAULT_SHIP_EVERY = Duration.ofSeconds(10);

  private final ConfigValues values;
  private final Map<String, String> environment;

  FeedOptions(ConfigValues values, Map<String, String> environment) {
    this.values = values;
    this.environment = environment;
  }

  /**
   * The store that a command names.
   *
   * @param keyFile empty when nothing is encrypted
   * @throws InvalidConfigException when one of them cannot be used
   */
  public static Archive archive(
      String url, Optional<String> keyFile, Map<String, String> environment) {
    ConfigValues values =
        new ConfigValues(
            keyFile
                .map(file -> Map.of("store", url, "snapshot-key", file))
                .orElse(Map.of("store", url)));
    FeedOptions options = new FeedOptions(values, environment);
    return options
        .archive("store", options.packing())
        .filter(read -> values.faults().isEmpty())
        .orElseThrow(() -> new InvalidConfigException(values.faults()));
  }

  private Optional<Archive> archive(String option, Packing packing) {
    return values.read(
        option, url -> new Archive(ObjectStore.at(encoded(url), environment), packing));
  }

  /** People write the blanks and non-ASCII letters of a {@code file://} URL as they are. */
  private static String encoded(String url) {
    return url.startsWith("file://")
        ? Pattern.compile("[^!-~]+")
            .matcher(url)
            .replaceAll(
                found ->
                    HexFormat.of()
                        .withPrefix("%")
                        .formatHex(found.group().getBytes(StandardCharsets.UTF_8)))
        : url;
  }

  private Packing packing() {
    return values
        .read("snapshot-key", file -> Packing.withKeys(Path.of(file)))
        .orElse(Packing.PLAIN);
  }

  FeedConfig read() {
    List<SinkSpec> sinks =
        new ArrayList<>(values.read("sink", SinkSpec::parseAll).orElse(List.of()));
    values.read("nats-url", this::nats).ifPresent(sinks::add);
    Packing packing = packing();
    Optional<StoreConfig> store = store(packing);
    boolean restores = values.flag("enable-snapshot", false);
    FeedConfig config =
        new FeedConfig(
            values.flag("feed", false) || !sinks.isEmpty() || store.isPresent(),
            values.read("feed-max-size", Sizes::parse).orElse(Sizes.parse(DEFAULT_SIZE)),
            values.read("feed-max-age", Durations::parse).orElse(DEFAULT_AGE),
            List.copyOf(sinks),
            store,
            archive("restore-from", packing)
                .or(() -> store.filter(given -> restores).map(StoreConfig::archive)),
            environment::get);

    check(config);
    return config;
  }

  private void check(FeedConfig config) {
    Set<String> names = new HashSet<>();
    for (SinkSpec sink : config.sinks()) {
      if (!names.add(sink.name())) {
        values.fault("sink", "must have a unique name", sink.name());
      }
      try {
        var unused = config.hashKey(sink);
      } catch (IllegalArgumentException e) {
        values.fault("sink", String.valueOf(e.getMessage()), sink.name());
      }
    }
  }

  private Optional<StoreConfig> store(Packing packing) {
    Duration every = values.read("snapshot-every", Durations::parse).orElse(DEFAULT_EVERY);
    Duration ship = values.read("snapshot-ship-every", Durations::parse).orElse(DEFAULT_SHIP_EVERY);
    Duration check = values.read("snapshot-check-every", Durations::parse).orElse(DEFAULT_EVERY);
    KeepPolicy keep =
        values
            .read("snapshot-keep", KeepPolicy::parse)
            .orElse(KeepPolicy.parse(KeepPolicy.DEFAULT));
    var unused = values.flag("save-snapshot", false);
    if (values.given("snapshot-store").isEmpty()) {
      for (String option :
          List.of(
              "snapshot-every",
              "snapshot-ship-every",
              "snapshot-check-every",
              "snapshot-keep",
              "enable-snapshot",
              "save-snapshot")) {
        values
            .given(option)
            .filter(text -> !Booleans.isFalse(text))
            .ifPresent(
                text ->
                    values.fault(
                        option, "needs snapshot-store, which says where backups are kept", text));
      }
    }
    return archive("snapshot-store", packing)
        .map(archive -> new StoreConfig(archive, every, ship, check, keep));
  }

  private SinkSpec nats(String servers) {
    return SinkSpec.parse(
        "nats "
            + servers.replaceAll(",\\s*(\\w+://)?", ",")
            + " from=now"
            + values
                .given("subject-prefix")
                .map(prefix -> " subject=" + prefix + ".{table}")
                .orElse("")
            + values.given("stream-prefix").map(prefix -> " stream=" + prefix).orElse("")
            + values.given("log-replicas").map(count -> " replicas=" + count).orElse(""));
  }

  /** What has become of the former options that were given. */
  List<String> notes() {
    List<String> notes = new ArrayList<>();
    if (values.given("nats-url").isPresent()) {
      notes.add(
          "option nats-url only publishes the change feed: nodes do not replicate through NATS, but with those in --bootstrap or --join");
    } else {
      Stream.of("subject-prefix", "stream-prefix", "log-replicas")
          .filter(option -> values.given(option).isPresent())
          .forEach(
              option ->
                  notes.add(
                      "option "
                          + option
                          + " does nothing without nats-url: every node has its own copy of all logs"));
    }
    values
        .given("seq-map-path")
        .ifPresent(
            path ->
                notes.add(
                    "option seq-map-path does nothing: the position is in the SQLite file, and the logs are in --raft-path"));
    return notes;
  }
}
