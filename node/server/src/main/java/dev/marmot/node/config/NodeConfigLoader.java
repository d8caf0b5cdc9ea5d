package dev.marmot.node.config;

import dev.marmot.node.common.text.Escapes;
import dev.marmot.node.common.units.Booleans;
import dev.marmot.node.common.units.Durations;
import dev.marmot.node.common.units.Lists;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.node.config.NodeConfig.ReplicationConfig;
import dev.marmot.node.config.NodeConfig.SchemaMode;
import dev.marmot.node.replication.origin.OriginOptions;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Turns options into a {@link NodeConfig}, or says everything that is wrong. Immutable. */
public final class NodeConfigLoader {
  public static final Address DEFAULT_BIND = new Address("0.0.0.0", 8610);
  public static final Address DEFAULT_PANE = new Address("localhost", 6010);
  public static final String DEFAULT_CLUSTER = "marmot";
  public static final int DEFAULT_SHARDS = 4;

  /** In the environment. It is no option, since every user of a machine sees those. */
  public static final String CLUSTER_SECRET = "MARMOT_CLUSTER_SECRET";

  /** What is larger, or gathers under load, is spread over the shards. */
  public static final int DEFAULT_INLINE_LIMIT = OriginOptions.INLINE_LIMIT;

  public static final int DEFAULT_MAX_CHANGE_SET_ROWS = 20_000;
  public static final int DEFAULT_MAX_APPLY_MILLIS = 100;
  public static final int DEFAULT_APPLY_WAIT_MILLIS = 50;

  public static final Duration DEFAULT_VERIFY_EVERY = Duration.ofHours(24);

  public static final Duration DEFAULT_SCHEMA_MAX_HOLD = SchemaPace.LONGEST_LOCK;
  private static final Duration LEAST_SCHEMA_HOLD = Duration.ofMillis(10);

  public static final int DEFAULT_MAX_ROW_BYTES = StoreOptions.DEFAULT_MAX_ROW_BYTES;

  private static final int LEAST_ROW_BYTES = 64 << 10;

  /** What one frame of rows may hold, with a margin. */
  private static final int MOST_ROW_BYTES = 128 << 20;

  private static final int MOST_SHARDS = 1024;
  private static final int MOST_INLINE_BYTES = 256 << 10;

  private final ConfigValues values;

  private NodeConfigLoader(Map<String, String> options) {
    this.values = new ConfigValues(options);
  }

  /**
   * Checks and combines.
   *
   * @param options by name, without dashes, as texts; flags as {@code true} or {@code false}
   * @param environment of the process; {@code AUTH_KEY} and {@link #CLUSTER_SECRET} are read
   * @throws InvalidConfigException with all faults
   */
  public static NodeConfig load(Map<String, String> options, Map<String, String> environment) {
    return new NodeConfigLoader(options).combine(options, environment);
  }

  private Optional<Path> directory(Optional<NodeId> self, Optional<Path> database) {
    return values
        .read("raft-path", NodeConfigLoader::path)
        .or(() -> database.map(NodeConfigLoader::besides))
        .flatMap(path -> self.map(id -> path.resolve("node-" + id.value())))
        .map(path -> path.toAbsolutePath().normalize());
  }

  private NodeConfig combine(Map<String, String> options, Map<String, String> environment) {
    Optional<NodeId> self = self(environment);
    Optional<Path> database = database();
    String cluster = values.read("cluster", NodeConfigLoader::cluster).orElse(DEFAULT_CLUSTER);
    MemberOptions members = new MemberOptions(values, self);
    Address bind = members.bind();
    SecurityOptions security = new SecurityOptions(values, environment);
    PaneConfig pane = security.pane(pane(bind));
    PeerSecurity peers = security.peers(self, bind);
    int shards = values.number("shards", DEFAULT_SHARDS, 1, MOST_SHARDS);
    Retained retained = new Retained(values);
    Optional<OtlpTarget> otlp =
        values.read("otlp-url", text -> OtlpTarget.of(url(text), environment));
    ReplicationConfig replication = replication();
    FeedOptions feedOptions = new FeedOptions(values, environment);
    FeedConfig feed = feedOptions.read();
    AvailabilityConfig availability = AvailabilityConfig.read(values);
    values.flag("verbose", false);
    var unusedLevel = values.word("log-level", "error", "warn", "info", "debug");
    var unusedFormat = values.word("log-format", "text", "json");
    Optional<Path> directory = directory(self, database);

    if (!values.faults().isEmpty() || self.isEmpty() || database.isEmpty()) {
      throw new InvalidConfigException(values.faults());
    }
    List<String> notes = notes(members.members(), bind);
    notes.addAll(feedOptions.notes());
    notes.addAll(security.notes(pane));

    return new NodeConfig(
        self.get(),
        cluster,
        database.get(),
        members.config(directory.orElseThrow(), shards),
        pane,
        replication,
        peers,
        retained,
        feed,
        availability,
        otlp,
        options,
        notes);
  }

  private Address pane(Address bind) {
    Address pane = values.read("bind-pane", Address::parse).orElse(DEFAULT_PANE);
    if (pane.port() == bind.port() && (pane.host().equals(bind.host()) || bind.isWildcard())) {
      values.fault("bind-pane", "must not use the port of bind, " + bind, pane.toString());
    }
    return pane;
  }

  private static URI url(String text) {
    if (!text.matches("https?://[^@?\\s]+")) {
      throw new IllegalArgumentException(
          "must be as in http://localhost:4318/v1/metrics; secrets belong in"
              + " OTEL_EXPORTER_OTLP_HEADERS");
    }
    return URI.create(text);
  }

  /** The raft logs belong to one file, so by default they lie beside it. */
  private static Path besides(Path database) {
    return database.resolveSibling(database.getFileName() + "-raft");
  }

  private Optional<NodeId> self(Map<String, String> environment) {
    if (values.given("node-id").isEmpty()) {
      values.fault(
          "node-id", "is required: a whole number from 1, unique to this node and permanent", "");
    }
    return values
        .read(
            "node-id",
            text ->
                text.equalsIgnoreCase("from-hostname")
                    ? ordinal(environment) + 1
                    : ConfigValues.number(text, 1, Integer.MAX_VALUE))
        .map(NodeId::new);
  }

  /** As a StatefulSet of Kubernetes numbers its pods, from 0. */
  private static int ordinal(Map<String, String> environment) {
    String host = environment.get("HOSTNAME");
    try {
      Path linux = Path.of("/proc/sys/kernel/hostname"); // Java tells only a name that resolves
      host =
          host != null
              ? host
              : Files.exists(linux)
                  ? Files.readString(linux).strip()
                  : InetAddress.getLocalHost().getHostName();
    } catch (IOException e) {
      throw new IllegalArgumentException("needs the name of this host; set HOSTNAME", e);
    }
    Matcher name = Pattern.compile("[^.]*[^.0-9]([0-9]{1,6})(\\..*)?").matcher(host);
    if (!name.matches()) {
      throw new IllegalArgumentException(
          "needs a host name that ends with a number, as marmot-0 does and " + host + " does not");
    }
    return Integer.parseInt(name.group(1));
  }

  private Optional<Path> database() {
    if (values.given("witness").filter(Booleans::isTrue).isPresent()) {
      return Optional.of(Path.of(""));
    }
    if (DirectoryConfig.isGiven(values)) {
      return values.read(DirectoryConfig.OPTION, NodeConfigLoader::directoryPath);
    }
    if (values.given("db-path").isEmpty()) {
      values.fault("db-path", "is required: the SQLite file to replicate", "");
    }
    return values.read("db-path", NodeConfigLoader::databasePath);
  }

  private static Path databasePath(String text) {
    Path path = path(text).toAbsolutePath().normalize();
    if (path.getFileName() == null || Files.isDirectory(path)) {
      throw new IllegalArgumentException("must be a file, not a directory");
    }
    return path;
  }

  private static Path directoryPath(String text) {
    Path path = path(text).toAbsolutePath().normalize();
    if (path.getFileName() == null || (Files.exists(path) && !Files.isDirectory(path))) {
      throw new IllegalArgumentException("must be the directory of the application's data");
    }
    return path;
  }

  private static Path path(String text) {
    if (text.isEmpty()) {
      throw new IllegalArgumentException("must not be empty");
    }
    return Path.of(text);
  }

  private static String cluster(String text) {
    if (!text.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,62}")) {
      throw new IllegalArgumentException(
          "must be 1 to 63 letters, digits, dots, dashes or underscores");
    }
    return text;
  }

  private ReplicationConfig replication() {
    return new ReplicationConfig(
        values.bytes("inline-limit", 1, DEFAULT_INLINE_LIMIT, 0, MOST_INLINE_BYTES),
        values.number("max-change-set-rows", DEFAULT_MAX_CHANGE_SET_ROWS, 100, 1_000_000),
        values.word("large-transactions", "whole", "split").orElse("whole").equals("whole"),
        values.millis("max-apply-millis", DEFAULT_MAX_APPLY_MILLIS, 5, 60_000),
        values.millis("apply-wait-millis", DEFAULT_APPLY_WAIT_MILLIS, 0, 1_000),
        values.bytes("max-row-bytes", 1, DEFAULT_MAX_ROW_BYTES, LEAST_ROW_BYTES, MOST_ROW_BYTES),
        KeyConfig.read(values),
        values.read("replicate-schema", NodeConfigLoader::schemaMode).orElse(SchemaMode.ON),
        values.read("schema-max-hold", NodeConfigLoader::hold).orElse(DEFAULT_SCHEMA_MAX_HOLD),
        values
            .read("exclude", text -> TablePatterns.of(Lists.parse(text)))
            .orElse(TablePatterns.NONE),
        values.read("verify-every", Durations::parseOrZero).orElse(DEFAULT_VERIFY_EVERY),
        values.list("load-extension", NodeConfigLoader::path),
        values.word("version-dependent-tables", "refuse", "replicate").map("replicate"::equals));
  }

  private static Duration hold(String text) {
    Duration hold = Durations.parse(text);
    if (hold.compareTo(LEAST_SCHEMA_HOLD) < 0) {
      throw new IllegalArgumentException("must be at least 10ms");
    }
    return hold;
  }

  private static SchemaMode schemaMode(String text) {
    if (text.equalsIgnoreCase("hold")) {
      return SchemaMode.HOLD;
    }
    if (!Booleans.isTrue(text)) {
      throw new IllegalArgumentException("must be on or hold");
    }
    return SchemaMode.ON;
  }

  private List<String> notes(List<Member> members, Address bind) {
    List<String> notes = new ArrayList<>();
    values
        .given("replicate")
        .ifPresent(
            given ->
                notes.add(
                    ("option replicate (got %s) is deprecated and does nothing: every table"
                            + " replicates; to leave tables out, name them with --exclude"
                            + " PATTERN,... on all nodes")
                        .formatted(given)));
    for (String pattern : Lists.parse(values.given("exclude").orElse(""))) {
      if (pattern.matches("(?s).*[\n;].*|[\"'].*")) {
        notes.add(
            "option exclude takes %s as one pattern, which probably matches no table; separate patterns by commas, without quotes"
                .formatted(Escapes.line(pattern)));
      }
    }
    if (members.size() == 1
        && bind.isWildcard()
        && BootstrapMembers.address(members.get(0)).isLoopback()) {
      notes.add(
          ("this node is a cluster of one and is known at %s only: before others can join, start it"
                  + " with --advertise HOST:PORT, where they reach it")
              .formatted(members.get(0).address()));
    }

    return notes;
  }
}
