package dev.marmot.node.cluster.discovery;

import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.common.units.Backoff;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.config.Search;
import dev.marmot.proto.v1.RollReply;
import dev.marmot.raft.Member;
import dev.marmot.raft.RaftOptions;
import dev.marmot.raft.ratis.RatisNode;
import dev.marmot.raft.ratis.peer.Doorway;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a node's own address and the other nodes before it starts, and tries until it has
 * (docs/operations/setup.md#containers). Confined to the starting thread.
 */
public final class Discovery {
  private static final Logger log = LoggerFactory.getLogger(Discovery.class);

  private final NodeConfig config;
  private final Search search;
  private final Consumer<String> progress;
  private final Backoff backoff = new Backoff(Duration.ofSeconds(3));
  private String told = "";

  private interface Try<T> {
    /** Throws with what is waited for. */
    T result() throws IOException;
  }

  private Discovery(NodeConfig config, Search search, Consumer<String> progress) {
    this.config = config;
    this.search = search;
    this.progress = progress;
  }

  /** The same options with fixed addresses; progress is told what is waited for. */
  public static NodeConfig resolve(NodeConfig config, Consumer<String> progress)
      throws IOException {
    try {
      return config.raft().search().isEmpty()
          ? config
          : new Discovery(config, config.raft().search().get(), progress).resolve();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while looking for the other nodes", e);
    }
  }

  private NodeConfig resolve() throws IOException, InterruptedException {
    if (NodeDirectory.hasIdentity(config.raft().directory())) {
      try (NodeDirectory directory = NodeDirectory.open(config.raft().directory())) {
        Optional<String> name = RatisNode.name(directory.raftLogs());
        if (name.isPresent()) {
          return again(directory, name.get().equals(config.self().toString()));
        }
      }
    }
    Member self = until(() -> self(Optional.empty()));
    RollReply here =
        RollReply.newBuilder()
            .setClusterName(config.cluster())
            .setSelf(Identities.address(self))
            .build();
    Address bind = config.raft().bind();
    RatisNode.checkPort(bind.host(), bind.port());
    Doorway doorway =
        Doorway.open(
            new RaftOptions(
                    "",
                    self.id(),
                    List.of(self),
                    bind.host(),
                    bind.port(),
                    config.raft().directory(),
                    1,
                    Map.of())
                .serving(
                    Map.ofEntries(RollCall.ROLL.atOnce(request -> here)),
                    config.security().trust()));
    try (doorway) {
      return until(() -> first(self));
    }
  }

  private NodeConfig first(Member self) throws IOException {
    RollCall roll = RollCall.ask(config, Lookup.addresses(search));
    Beginning beginning = Beginning.of(self, search.founders(), ofThisCluster(roll));
    if (beginning instanceof Beginning.Founding founding) {
      return config.with(founding.founders(), Optional.empty());
    }
    if (beginning instanceof Beginning.Entering entering) {
      return config.with(List.of(self), Optional.of(address(entering.through())));
    }
    throw new IOException(
        Stream.concat(
                Stream.of(((Beginning.Undecided) beginning).why()), roll.silent().stream().sorted())
            .collect(Collectors.joining("; ")));
  }

  /** Who joins need not name the cluster. */
  private List<RollReply> ofThisCluster(RollCall roll) {
    boolean any =
        search.founders() == 0 && config.cluster().equals(NodeConfigLoader.DEFAULT_CLUSTER);
    return roll.answers().stream()
        .filter(answer -> any || answer.getClusterName().equals(config.cluster()))
        .toList();
  }

  /** A member waits for nobody, and for the DNS only if it does not know its own address. */
  private NodeConfig again(NodeDirectory directory, boolean founder)
      throws IOException, InterruptedException {
    List<Member> founders =
        directory.identity().orElseThrow().getMembersList().stream()
            .map(Identities::member)
            .toList();
    Optional<Address> former = directory.address().map(Address::parse);
    Member self = until(() -> self(former));
    if (founder) {
      return config.with(
          founders.stream().map(member -> member.id().equals(self.id()) ? self : member).toList(),
          Optional.empty());
    }
    Member through =
        self; // where nobody listens yet, so that it goes on without the cluster's word
    try {
      through =
          ofThisCluster(RollCall.ask(config, Lookup.addresses(search))).stream()
              .filter(RollReply::getBegan)
              .findFirst()
              .map(answer -> Identities.member(answer.getSelf()))
              .orElse(self);
    } catch (IOException e) {
      tell(e);
    }
    return config.with(List.of(self), Optional.of(address(through)));
  }

  private Member self(Optional<Address> former) throws IOException {
    if (!config.raft().members().isEmpty()) {
      return config.raft().members().get(0);
    }
    Address bind = config.raft().bind();
    Optional<Address> own = former.filter(address -> Lookup.leadsTo(address, bind));
    try {
      if (own.isEmpty()) {
        own =
            Lookup.addresses(search).stream()
                .filter(address -> Lookup.leadsTo(address, bind))
                .min(Comparator.comparing(Address::toString));
      }
    } catch (IOException e) {
      own = Optional.of(former.filter(Discovery::isName).orElseThrow(() -> e));
    }
    return own.or(() -> Optional.of(bind).filter(address -> !address.isWildcard()))
        .map(address -> new Member(config.self(), address.host(), address.port()))
        .orElseThrow(
            () ->
                new IOException(
                    "no address of %s is this machine's with port %d; if it never will be, give --advertise"
                        .formatted(search, bind.port())));
  }

  private static boolean isName(Address address) {
    return !address.host().matches("[0-9.]+|.*:.*");
  }

  private static Address address(Member member) {
    return new Address(member.host(), member.port());
  }

  private <T> T until(Try<T> attempt) throws InterruptedException {
    backoff.reset();
    while (true) {
      try {
        return attempt.result();
      } catch (IOException e) {
        tell(e);
        backoff.pause();
      }
    }
  }

  private void tell(IOException obstacle) {
    String reason = String.valueOf(obstacle.getMessage());
    if (!reason.equals(told)) {
      log.atInfo().addKeyValue("reason", reason).log("looking for the other nodes");
    }
    told = reason;
    progress.accept("looking for the other nodes: " + reason);
  }
}
