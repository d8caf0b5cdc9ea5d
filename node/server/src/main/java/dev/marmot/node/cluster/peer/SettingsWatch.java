package dev.marmot.node.cluster.peer;

import dev.marmot.proto.v1.Fence;
import dev.marmot.proto.v1.SettingsReply;
import dev.marmot.proto.v1.SettingsRequest;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.file.settings.SharedOptions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares this node's options with the cluster's settings, and changes a setting once all servers
 * run with the same other value (docs/concepts/keys.md#settings). Thread-safe.
 */
public final class SettingsWatch implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SettingsWatch.class);
  private static final PeerMethod<SettingsRequest, SettingsReply> SETTINGS =
      new PeerMethod<>("settings", SettingsRequest.parser(), SettingsReply.parser());
  private static final Duration EVERY = Duration.ofSeconds(2);
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final Supplier<SharedOptions> own;
  private final Supplier<Optional<ClusterSettings>> cluster;
  private final Supplier<MergePolicy> policy;
  private final Supplier<Optional<ClusterSettings>> enlarged;
  private final PeerRounds rounds;

  /**
   * @param enlarged the settings with the key blocks that this node's application needs
   */
  public SettingsWatch(
      NodeId self,
      Supplier<SharedOptions> own,
      Supplier<Optional<ClusterSettings>> cluster,
      Supplier<Optional<ClusterSettings>> enlarged,
      Supplier<MergePolicy> policy) {
    this.enlarged = enlarged;
    this.policy = policy;
    this.own = own;
    this.cluster = cluster;
    this.rounds = new PeerRounds(self, "settings", EVERY);
  }

  /** What this node answers. */
  public Map<String, PeerHandler> handlers() {
    return Map.ofEntries(
        SETTINGS.atOnce(
            request -> SettingsReply.newBuilder().putAllOptions(own.get().byOption()).build()));
  }

  /**
   * Begins to compare.
   *
   * @param propose has a fence ordered
   */
  public void start(RaftNode raft, Consumer<Fence> propose) {
    rounds.start(raft::servers, others -> round(raft, others, propose));
  }

  private void round(RaftNode raft, List<Member> others, Consumer<Fence> propose) {
    orderRestoredPolicy(propose);
    enlarged.get().map(this::fence).ifPresent(propose);
    Optional<ClusterSettings> present = cluster.get();
    SharedOptions mine = own.get();
    if (present.filter(it -> it.options().equals(mine)).isPresent() && !isUnordered(present)) {
      return;
    }
    List<CompletableFuture<SettingsReply>> replies =
        others.stream()
            .map(
                it ->
                    SETTINGS.call(raft.to(it.id()), SettingsRequest.getDefaultInstance(), TIMEOUT))
            .toList();
    var unused =
        CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
            .thenApply(all -> replies.stream().map(it -> it.join().getOptionsMap()).toList())
            .thenAccept(theirs -> next(present, mine, theirs).map(this::fence).ifPresent(propose))
            .exceptionally(
                failure -> {
                  log.atDebug()
                      .setCause(failure)
                      .log("settings not compared"); // the next round does
                  return null;
                });
  }

  /** Another founder may have the same rows without the backup's policy. */
  private void orderRestoredPolicy(Consumer<Fence> propose) {
    MergePolicy first = policy.get();
    if (first.version() == 0 && !first.equals(MergePolicy.MERGE)) {
      propose.accept(
          Fence.newBuilder()
              .setId(UUID.randomUUID().toString())
              .setPolicy(first.changed(List.of(), List.of()).text())
              .build());
    }
  }

  /** Each founder begins with its own options, so the order log has to decide unusual ones. */
  private static boolean isUnordered(Optional<ClusterSettings> present) {
    return present.isEmpty()
        || (present.get().version() == 0 && !present.get().options().equals(SharedOptions.DEFAULT));
  }

  /**
   * The settings to propose; empty if they stay.
   *
   * @param theirs the options of all other servers
   */
  static Optional<ClusterSettings> next(
      Optional<ClusterSettings> present, SharedOptions mine, List<Map<String, String>> theirs) {
    SharedOptions before = present.map(ClusterSettings::options).orElse(mine);
    Map<String, String> next = before.byOption();
    mine.byOption()
        .forEach(
            (option, value) -> {
              if (theirs.stream().allMatch(it -> value.equals(it.get(option)))) {
                next.put(option, value);
              }
            });
    return Optional.of(ClusterSettings.after(present, SharedOptions.of(next)))
        .filter(it -> isUnordered(present) || !it.options().equals(before));
  }

  private Fence fence(ClusterSettings settings) {
    log.atInfo().addKeyValue("settings", settings.text()).log("proposing the cluster's settings");
    return Fence.newBuilder()
        .setId(UUID.randomUUID().toString())
        .setSettings(settings.text())
        .build();
  }

  /** One for each option whose value this node does not use. */
  public List<String> warnings() {
    Map<String, String> used =
        cluster.get().map(ClusterSettings::options).orElseGet(own).byOption();
    return own.get().byOption().entrySet().stream()
        .filter(it -> !it.getValue().equals(used.get(it.getKey())))
        .map(
            it ->
                "--%s is %s here, but this node uses the cluster's value, %s; that changes when all nodes run with the same other value"
                    .formatted(
                        it.getKey(),
                        shown(it.getValue()),
                        shown(used.getOrDefault(it.getKey(), ""))))
        .toList();
  }

  private static String shown(String value) {
    return value.isEmpty() ? "not set" : value;
  }

  @Override
  public void close() {
    rounds.close();
  }
}
