package dev.marmot.node.config;

import static dev.marmot.node.config.NodeConfigLoader.DEFAULT_BIND;

import dev.marmot.node.config.NodeConfig.RaftConfig;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Reads the options that say with whom a node forms its cluster. Confined to one thread. */
final class MemberOptions {
  private static final int MOST_FOUNDERS = 99;
  private final ConfigValues values;
  private final boolean follow;
  private final boolean adopt;
  private final boolean replace;
  private final Optional<Address> join;
  private final Optional<Search> search;
  private final Optional<NodeId> seedFrom;
  private final Optional<NodeId> mergeInto;
  private final List<Member> members;
  private final Address bind;

  MemberOptions(ConfigValues values, Optional<NodeId> self) {
    this.values = values;
    follow = values.flag("follow", false);
    boolean joining = follow || values.given("join").isPresent();
    String option = joining ? "join" : "bootstrap";
    boolean searches = values.given(option).filter(Search::isOne).isPresent();
    join = searches ? Optional.empty() : values.read("join", Address::parse);
    adopt = values.flag("adopt", false);
    replace = replace(joining);
    checkBeginning(values.given("join"));
    Optional<Address> givenBind = values.read("bind", Address::parse);
    int founders = values.number("bootstrap-expect", Search.DEFAULT_FOUNDERS, 1, MOST_FOUNDERS);
    search =
        searches
            ? values.read(
                option,
                text ->
                    Search.parse(
                        text, givenBind.orElse(DEFAULT_BIND).port(), joining ? 0 : founders))
            : Optional.empty();
    members =
        searches
            ? new BootstrapMembers(values).advertised(self)
            : new BootstrapMembers(values)
                .read(
                    self,
                    givenBind,
                    joining ? BootstrapMembers.Role.NEWCOMER : BootstrapMembers.Role.FOUNDER);
    checkJoin(self);
    seedFrom = founder("seed-from", joining);
    mergeInto = founder("merge-into", joining);
    if (seedFrom.isPresent() && mergeInto.isPresent()) {
      values.fault(
          "merge-into",
          "must not be given with seed-from: files are either merged or replaced",
          values.given("merge-into").orElse(""));
    }
    bind = givenBind.orElseGet(() -> defaultBind(self, members, joining));
  }

  Address bind() {
    return bind;
  }

  List<Member> members() {
    return members;
  }

  RaftConfig config(Path directory, int shards) {
    return new RaftConfig(
        members, bind, directory, shards, follow, join, adopt, seedFrom, mergeInto, replace,
        search);
  }

  /** A cluster is begun, joined, or waited for. */
  private void checkBeginning(Optional<String> join) {
    if (join.isPresent() && values.given("bootstrap").isPresent()) {
      values.fault(
          "join",
          "must not be given with bootstrap: a node either joins a cluster or creates one",
          join.get());
    }
    if (follow && (join.isPresent() || values.given("bootstrap").isPresent())) {
      values.fault(
          "follow",
          "must not be given with bootstrap or join: the node waits for `marmot join`",
          "true");
    }
  }

  /** A node that only its own machine reaches cannot join a cluster elsewhere. */
  private void checkJoin(Optional<NodeId> self) {
    Optional<Member> near =
        members.stream()
            .filter(member -> self.filter(member.id()::equals).isPresent())
            .filter(member -> BootstrapMembers.address(member).isLoopback())
            .findFirst();
    if (near.isPresent() && join.filter(to -> !to.isLoopback()).isPresent()) {
      values.fault(
          "advertise",
          "must be an address of this node that the cluster at %s can reach, not %s"
              .formatted(join.get(), near.get().address()),
          values.given("advertise").orElse(""));
    }
  }

  private boolean replace(boolean joining) {
    boolean replace = values.flag("replace", false);
    if (replace && !joining) {
      values.fault("replace", "is for a node that joins: give join, too", "true");
    }
    return replace;
  }

  private Optional<NodeId> founder(String option, boolean joining) {
    Optional<NodeId> seed =
        values
            .read(option, text -> ConfigValues.number(text, 1, Integer.MAX_VALUE))
            .map(NodeId::new);
    if (seed.isPresent() && joining) {
      values.fault(
          option,
          "is for a new cluster, not for join: a node that joins takes its content",
          values.given(option).orElse(""));
    } else if (seed.isPresent()
        && seed.get().value() > search.map(Search::founders).orElse(0)
        && members.stream().noneMatch(m -> m.id().equals(seed.get()))) {
      values.fault(option, "must be a node in bootstrap", values.given(option).orElse(""));
    }
    return seed;
  }

  /** The port that the others were told; on all addresses, unless they were told a loopback one. */
  private static Address defaultBind(Optional<NodeId> self, List<Member> members, boolean follow) {
    return members.stream()
        .filter(member -> !follow && self.filter(member.id()::equals).isPresent())
        .findFirst()
        .map(
            own ->
                own.host().matches("localhost|127\\..*|::1")
                    ? new Address(own.host(), own.port())
                    : new Address(DEFAULT_BIND.host(), own.port()))
        .orElse(DEFAULT_BIND);
  }
}
