package dev.marmot.node.config;

import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.KeyedCertificate;
import dev.marmot.node.common.trust.NodeTls;
import dev.marmot.node.common.trust.SharedSecret;
import dev.marmot.node.common.trust.Users;
import dev.marmot.node.common.trust.Watched;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.file.settings.SharedOptions;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Everything that a node is told at its start. Immutable.
 *
 * @param cluster name of the cluster; nodes of different clusters never talk to each other
 * @param database the application's SQLite file or directory; the empty path on a witness
 * @param pane the control pane
 * @param otlp where metrics are sent; empty: nowhere
 * @param options as they were given at the start; no secret is one
 * @param notes what the operator should read once: options that no longer do anything
 */
public record NodeConfig(
    NodeId self,
    String cluster,
    Path database,
    RaftConfig raft,
    PaneConfig pane,
    ReplicationConfig replication,
    PeerSecurity security,
    Retained retained,
    FeedConfig feed,
    AvailabilityConfig availability,
    Optional<OtlpTarget> otlp,
    Map<String, String> options,
    List<String> notes) {
  public NodeConfig {
    options = Map.copyOf(NodeOptions.shown(options));
    notes = List.copyOf(notes);
  }

  /** The same node, which joins a running cluster now. */
  public NodeConfig joining(Address member) {
    return with(raft.members(), Optional.of(member));
  }

  /** The same node, which has found its own address and the others. */
  public NodeConfig with(List<Member> members, Optional<Address> join) {
    RaftConfig found =
        new RaftConfig(
            members,
            raft.bind(),
            raft.directory(),
            raft.shards(),
            false,
            join,
            raft.adopt(),
            raft.seedFrom(),
            raft.mergeInto(),
            raft.replace(),
            raft.search());
    return new NodeConfig(
        self,
        cluster,
        database,
        found,
        pane,
        replication,
        security,
        retained,
        feed,
        availability,
        otlp,
        options,
        notes);
  }

  /** This node's values of the options that must be equal on all nodes; one may change. */
  public SharedOptions shared(SharedOptions defaults) {
    return new SharedOptions(
            replication.keys().reserve(), replication.keys().except(), retained.conflictRows())
        .withDefaults(defaults, options.keySet());
  }

  /** Whether this node votes without a database. */
  public boolean witness() {
    return availability.membership().witness();
  }

  /** Whether {@link #database} is a directory, all of which replicates. */
  public boolean replicatesDirectory() {
    return availability.directory().isPresent();
  }

  /** This node, with the address at which the others reach it. */
  public Member member() {
    return raft.members().stream().filter(one -> one.id().equals(self)).findFirst().orElseThrow();
  }

  /** When this node's certificates expire, by the option that names each. */
  public Map<String, Instant> certificates() {
    Map<String, Instant> all = new TreeMap<>();
    security.tls().ifPresent(tls -> all.put("tls-cert", tls.expires()));
    pane.tls().ifPresent(tls -> all.put("pane-tls-cert", tls.get().expires()));
    return all;
  }

  /** Certificates that expire soon, and files that became unusable. */
  public List<String> warnings(Instant now) {
    List<String> warnings = new ArrayList<>();

    certificates()
        .forEach(
            (option, end) -> KeyedCertificate.warning(option, end, now).ifPresent(warnings::add));
    security.tls().flatMap(NodeTls::warning).ifPresent(warnings::add);
    Stream.of(security.secret().map(SharedSecret::text), pane.users(), pane.tls(), pane.clients())
        .forEach(files -> files.flatMap(Watched::warning).ifPresent(warnings::add));
    return warnings;
  }

  /**
   * How this node takes part in Raft.
   *
   * @param members everybody, this node included; only this node for a cluster of one
   * @param bind where to listen; may be a wildcard address
   * @param directory this node's own directory, {@code <raft-path>/node-<id>}
   * @param follow start no raft log now; somebody adds this node later
   * @param join raft address of a member of the running cluster that this node is to join
   * @param adopt the file's rows give way to those of the cluster; a copy of the file is kept
   * @param seedFrom node whose content all take at the first start of a cluster, where files differ
   * @param mergeInto node that merges all files into its own at that start, where they differ
   * @param replace with join: even if a member with this number seems to be alive
   * @param search where the others are looked for; until they are found, members has this node at
   *     most
   */
  public record RaftConfig(
      List<Member> members,
      Address bind,
      Path directory,
      int shards,
      boolean follow,
      Optional<Address> join,
      boolean adopt,
      Optional<NodeId> seedFrom,
      Optional<NodeId> mergeInto,
      boolean replace,
      Optional<Search> search) {
    public RaftConfig {
      members = List.copyOf(members);
    }
  }

  /**
   * The control pane.
   *
   * @param authKey who carries it may do everything
   * @param users who else may ask
   * @param tls empty: plain text
   * @param clients authorities whose certificates name users
   */
  public record PaneConfig(
      Address bind,
      AuthKey authKey,
      Optional<Watched<Users>> users,
      Optional<Watched<KeyedCertificate>> tls,
      Optional<Watched<Authorities>> clients) {
    /** One in plain text, without users. */
    public PaneConfig(Address bind, AuthKey authKey) {
      this(bind, authKey, Optional.empty(), Optional.empty(), Optional.empty());
    }

    /** Whether callers have to say who they are; else only this machine is answered. */
    public boolean asksWho() {
      return authKey.isSet() || users.isPresent();
    }
  }

  /**
   * How changes travel.
   *
   * @param inlineLimit payloads below this many bytes travel inside the order log; 0: never
   * @param maxChangeSetRows rows up to which what was committed together stays together
   * @param whole whether larger transactions are applied at once
   * @param maxApply how long applying should hold the write lock at most
   * @param applyWait how long changes of other nodes wait at most for a pause of the application
   * @param maxRowBytes larger rows are not sent
   * @param keys how integer keys are dealt out to the nodes
   * @param schema what becomes of schema changes
   * @param schemaMaxHold how long a schema change of another node may hold the write lock
   * @param excluded tables that do not replicate; the same on all nodes
   * @param verifyEvery how often the files of all nodes are compared; zero: never by itself
   * @param extensions SQLite extensions that every connection loads
   * @param versionDependent whether tables replicate whose indexes or stored columns depend on
   *     SQLite's version; empty: as the file records
   */
  public record ReplicationConfig(
      int inlineLimit,
      int maxChangeSetRows,
      boolean whole,
      Duration maxApply,
      Duration applyWait,
      int maxRowBytes,
      KeyConfig keys,
      SchemaMode schema,
      Duration schemaMaxHold,
      TablePatterns excluded,
      Duration verifyEvery,
      List<Path> extensions,
      Optional<Boolean> versionDependent) {}

  /** What becomes of what an application changes in its schema. */
  public enum SchemaMode {
    /** It is done to all files. */
    ON,
    /** The same, but here changes of other nodes wait for an operator. */
    HOLD
  }
}
