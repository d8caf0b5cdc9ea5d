package dev.marmot.node.config;

import static dev.marmot.node.config.NodeConfigLoader.DEFAULT_APPLY_WAIT_MILLIS;
import static dev.marmot.node.config.NodeConfigLoader.DEFAULT_CLUSTER;
import static dev.marmot.node.config.NodeConfigLoader.DEFAULT_INLINE_LIMIT;
import static dev.marmot.node.config.NodeConfigLoader.DEFAULT_MAX_APPLY_MILLIS;
import static dev.marmot.node.config.NodeConfigLoader.DEFAULT_MAX_CHANGE_SET_ROWS;
import static dev.marmot.node.config.NodeConfigLoader.DEFAULT_MAX_ROW_BYTES;
import static dev.marmot.node.config.NodeConfigLoader.DEFAULT_PANE;
import static dev.marmot.node.config.NodeConfigLoader.DEFAULT_SCHEMA_MAX_HOLD;
import static dev.marmot.node.config.NodeConfigLoader.DEFAULT_SHARDS;
import static dev.marmot.node.config.NodeConfigLoader.DEFAULT_VERIFY_EVERY;

import dev.marmot.node.common.trust.UrlSecrets;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.keys.KeyLayout;
import dev.marmot.sqlite.file.keys.KeyOwner;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The options of a node: flags, variables, file keys and help all follow from them. Stateless. */
public final class NodeOptions {
  private static final String SHARED = " Changes once all nodes have the same value.";

  /** The option that names a configuration file. */
  public static final String CONFIG = "config";

  private static final Set<String> NOT_IN_FILES = Set.of(CONFIG, "cleanup", "save-snapshot");
  private static final String TRUE_OR_FALSE = "true|false";

  private NodeOptions() {}

  /**
   * One option.
   *
   * @param name without dashes
   * @param label stands for the value in help
   */
  public record Option(String name, String label, String description, Arity arity) {
    public boolean isFlag() {
      return label.equals(TRUE_OR_FALSE);
    }
  }

  /** How many values an option takes on the command line. */
  public enum Arity {
    ONE,
    /** Repeatable; the values are joined by commas. */
    MANY,
    /** Without a value it means {@code true}. */
    OPTIONAL
  }

  /** The names that may stand in a file or in the environment. */
  public static Set<String> names() {
    return all().stream()
        .map(Option::name)
        .filter(name -> !NOT_IN_FILES.contains(name))
        .collect(Collectors.toUnmodifiableSet());
  }

  /** The value of an option as logs and reports show it: a command line may hold secrets. */
  public static String shown(String name, String value) {
    return ExecConfig.COMMANDS.contains(name) ? "set" : UrlSecrets.mask(value);
  }

  /** Applies {@link #shown(String, String)} to each. */
  public static Map<String, String> shown(Map<String, String> options) {
    Map<String, String> shown = new TreeMap<>(options);
    shown.replaceAll(NodeOptions::shown);
    return shown;
  }

  /** In the order of the help text. */
  public static List<Option> all() {
    List<Option> spec = new ArrayList<>();
    value(spec, "db-path", "FILE", "SQLite database whose rows replicate; alternative to FILE.");
    DirectoryConfig.describe(spec);
    value(
        spec,
        CONFIG,
        "FILE",
        "YAML file of options, such as `db-path: /srv/app.db`. Environment variables"
            + " (MARMOT_DB_PATH) override it, and flags override both.");
    value(
        spec,
        StateDirectory.OPTION,
        "DIR",
        "Configuration and credentials from marmot init or join; default ~/.local/state/marmot, or /var/lib/marmot for root.");
    value(
        spec,
        "node-id",
        "N",
        "Permanent node id; required. from-hostname uses the host name's trailing number"
            + " plus one.");
    value(
        spec,
        "bootstrap",
        "ID@HOST:PORT,...",
        "Members of a new cluster (IPv6 in brackets), or a discovery source:"
            + " dns:NAME[:PORT], srv:NAME, file:PATH. This node may be omitted if --bind or"
            + " --advertise gives its address. Default: a single-node cluster.");
    value(
        spec,
        "bootstrap-expect",
        "N",
        "With discovery, nodes 1 to N bootstrap the cluster and others join; default "
            + Search.DEFAULT_FOUNDERS
            + ".");
    joining(spec);
    addresses(spec);
    security(spec);
    more(spec);
    AvailabilityConfig.describe(spec);
    FeedSpec.describe(spec);
    return spec;
  }

  private static void joining(List<Option> spec) {
    value(
        spec,
        "join",
        "HOST:PORT",
        "Join a running cluster through any member's Raft address, or a discovery source."
            + " Requires --bind or --advertise. The node downloads missing data; the database"
            + " file may be absent or a copy.");
    flag(
        spec,
        "replace",
        "With --join, replace the member with this id even if it was seen in the last"
            + " minute. That member exits; its unsent changes stay in its file.");
    flag(
        spec,
        "adopt",
        "Replace the rows of a replaced or restored database file with the cluster's. A"
            + " copy of the file is kept.");
    value(
        spec,
        "seed-from",
        "NODE",
        "If the databases differ at the first start, use this node's content. A copy of"
            + " the file is kept. Ignored once the cluster replicates.");
    value(
        spec,
        "merge-into",
        "NODE",
        "Instead of --seed-from, merge all databases. Where rows differ, this node's stay and the others go to the conflict log.");
  }

  private static void addresses(List<Option> spec) {
    value(
        spec,
        "bind",
        "HOST:PORT",
        "Raft listen address; default: all interfaces, on this node's port in" + " --bootstrap.");
    value(
        spec,
        "advertise",
        "HOST:PORT",
        "Raft address that other nodes connect to; default: this node's --bootstrap"
            + " entry, or --bind.");
  }

  private static void security(List<Option> spec) {
    value(
        spec,
        "tls-cert",
        "FILE",
        "PEM certificate for mutual TLS between nodes; see marmot certs. This file and"
            + " those below are reloaded when they change.");
    value(spec, "tls-key", "FILE", "Private key for --tls-cert.");
    value(spec, "tls-ca", "FILE", "CA certificates that verify other nodes.");
    value(
        spec, "tls-name", "PATTERN", "DNS name required in node certificates; default node-{id}.");
    value(
        spec,
        "cluster-secret-file",
        "FILE",
        "Shared secret that authenticates nodes and encrypts their traffic; or set MARMOT_CLUSTER_SECRET.");
    flag(
        spec,
        "insecure",
        "Listen beyond loopback without TLS or a secret. Anyone who can connect has full"
            + " access.");
    value(spec, "users-file", "FILE", "Users of the control API; see marmot user.");
    value(
        spec, "pane-tls-cert", "FILE", "Certificate for the control API, which then requires TLS.");
    value(spec, "pane-tls-key", "FILE", "Private key for --pane-tls-cert.");
    value(
        spec,
        "pane-client-ca",
        "FILE",
        "CA certificates that verify client certificates, which replace passwords.");
  }

  private static void more(List<Option> spec) {
    value(
        spec,
        "bind-pane",
        "HOST:PORT",
        "Listen address of the control API and web UI; default "
            + DEFAULT_PANE
            + ". Beyond loopback, requires AUTH_KEY or --users-file.");
    value(spec, "raft-path", "DIR", "Store Raft logs in DIR/node-<id>; default: <db-path>-raft.");
    value(spec, "cluster", "NAME", "Cluster name; default " + DEFAULT_CLUSTER + ".");
    value(
        spec,
        "shards",
        "N",
        "Number of shards; default " + DEFAULT_SHARDS + ". Must match on all nodes.");
    value(
        spec,
        "max-log-entries",
        "N",
        "Entries that each Raft log retains for lagging nodes; default "
            + Retained.DEFAULT_LOG_ENTRIES
            + ".");
    value(
        spec,
        "inline-limit",
        "BYTES",
        "Smaller change sets go directly into the order log, saving a round trip; default"
            + " "
            + DEFAULT_INLINE_LIMIT
            + ", 0 disables.");
    value(
        spec,
        "max-change-set-rows",
        "N",
        "A transaction above N rows or 16 MiB is large; default "
            + DEFAULT_MAX_CHANGE_SET_ROWS
            + ".");
    value(
        spec,
        "large-transactions",
        "whole|split",
        "How other nodes apply this node's large transactions: at once, or in parts with short write locks. Default whole.");
    value(
        spec,
        "max-row-bytes",
        "BYTES",
        "The change feed gives the values of a larger row in pieces; default "
            + DEFAULT_MAX_ROW_BYTES
            + ". Each node needs 16 times this much heap, at least 128 MiB.");
    keys(spec);
    locks(spec);
    sqlite(spec);
    choices(spec);
  }

  private static void sqlite(List<Option> spec) {
    values(
        spec,
        "load-extension",
        "FILE,...",
        "SQLite extensions that the schema needs, such as sqlite-vec. Repeatable.");
    value(
        spec,
        "version-dependent-tables",
        "refuse|replicate",
        "Tables whose indexes or stored columns round or format REAL values; default refuse. Replicate them only if the application has Marmot's SQLite version. Remembered in the file.");
  }

  private static void keys(List<Option> spec) {

    values(spec, "no-key-blocks", "PATTERN,...", "Tables whose keys are left to SQLite." + SHARED);
    value(
        spec,
        "key-reserve",
        "N",
        "Rows that one statement can insert within a key block; default "
            + KeyLayout.DEFAULT_RESERVE
            + ", and at first "
            + KeyOwner.LEAST_RESERVE
            + " for keys between 1,000,000,000 and 2^31. A value that is set holds for all keys, which grow in proportion."
            + SHARED);
  }

  private static void locks(List<Option> spec) {
    value(
        spec,
        "max-apply-millis",
        "N",
        "Target limit on write lock time per apply transaction, followed by an equal"
            + " pause; default "
            + DEFAULT_MAX_APPLY_MILLIS
            + ". The limit is five times higher after ten seconds without local writes.");
    value(
        spec,
        "apply-wait-millis",
        "N",
        "Maximum wait for the application's open transactions before applying remote"
            + " changes; default "
            + DEFAULT_APPLY_WAIT_MILLIS
            + ", 0 disables.");
  }

  private static void choices(List<Option> spec) {
    value(
        spec,
        "replicate-schema",
        "on|hold",
        "With on, the default, schema changes of other nodes are applied at once. With hold, they wait for marmot schema apply.");
    value(
        spec,
        "schema-max-hold",
        "TIME",
        "Maximum write lock time for a remote schema change, at least 10ms; default "
            + DEFAULT_SCHEMA_MAX_HOLD.toSeconds()
            + "s. Larger tables are converted in steps.");

    value(
        spec,
        "verify-every",
        "TIME",
        "Interval between automatic `marmot verify` runs; default "
            + DEFAULT_VERIFY_EVERY.toHours()
            + "h, 0 disables.");
    values(
        spec,
        "exclude",
        "PATTERN,...",
        "Tables not to replicate, such as sessions,cache_* (case-insensitive GLOB); with --data-dir, paths."
            + " Repeatable. Must match on all nodes.");
    conflictLog(spec);
    value(spec, "otlp-url", "URL", "Also push metrics to this OpenTelemetry collector.");
    value(spec, "log-level", "LEVEL", "error, warn, info or debug; default info.");
    value(spec, "log-format", "text|json", "Log format; default text.");
    flag(spec, "follow", "Start only the control API and wait for `marmot join`.");
    flag(spec, "cleanup", "Run marmot cleanup on the file and exit.");
    optional(
        spec,
        "replicate",
        "NAME,...",
        "Deprecated and ignored. All tables replicate except those in --exclude.");
  }

  private static void conflictLog(List<Option> spec) {
    value(
        spec,
        "max-conflicts",
        "N",
        "Conflict log capacity; default "
            + StoreOptions.DEFAULT_CONFLICT_ROWS
            + ". Beyond it, entries without a lost row are evicted first, then lost rows move to the"
            + " conflict archive."
            + SHARED);
    value(
        spec,
        "max-conflict-archive-mb",
        "N",
        "Conflict archive limit in MiB; default "
            + Retained.DEFAULT_CONFLICT_ARCHIVE_MB
            + ". The node warns at three quarters. Above the limit, it deletes the oldest file"
            + " after an hour of warnings.");
  }

  static void value(List<Option> spec, String name, String label, String description) {
    spec.add(new Option(name, label, description, Arity.ONE));
  }

  static void values(List<Option> spec, String name, String label, String description) {
    spec.add(new Option(name, label, description, Arity.MANY));
  }

  static void flag(List<Option> spec, String name, String description) {
    optional(spec, name, TRUE_OR_FALSE, description);
  }

  private static void optional(List<Option> spec, String name, String label, String description) {
    spec.add(new Option(name, label, description, Arity.OPTIONAL));
  }
}
