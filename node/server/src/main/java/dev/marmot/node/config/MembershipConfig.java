package dev.marmot.node.config;

import dev.marmot.node.common.units.Booleans;
import dev.marmot.node.common.units.Sizes;
import java.util.List;
import java.util.stream.Stream;

/**
 * What kind of member this node is. Immutable.
 *
 * @param witness it votes, and has no database and no application
 * @param witnessMaxBytes size of the raft logs up to which a witness keeps entries for an absent
 *     server
 * @param nonVoting it joins without a vote
 * @param createsDatabase it founds a cluster with an empty database if there is no file
 */
public record MembershipConfig(
    boolean witness, long witnessMaxBytes, boolean nonVoting, boolean createsDatabase) {
  private static final long DEFAULT_WITNESS_BYTES = 1L << 30;

  /** Options that need a database or an application. */
  private static final List<String> FOR_SERVERS =
      List.of(
          "db-path",
          DirectoryConfig.OPTION,
          "adopt",
          "seed-from",
          "merge-into",
          "restore-from",
          "exec",
          "proxy",
          "save-snapshot");

  static void describe(List<NodeOptions.Option> spec) {
    NodeOptions.flag(spec, "witness", "Vote without a database. Requires --raft-path.");
    NodeOptions.value(
        spec,
        "witness-max-size",
        "SIZE",
        "Raft log that a witness keeps for an absent server; default 1GiB.");
    NodeOptions.flag(spec, "non-voting", "With --join, become a read replica that does not vote.");
    NodeOptions.flag(spec, "create-db", "At bootstrap, create a missing database file.");
  }

  static MembershipConfig read(ConfigValues values) {
    MembershipConfig config =
        new MembershipConfig(
            values.flag("witness", false),
            values.read("witness-max-size", Sizes::parse).orElse(DEFAULT_WITNESS_BYTES),
            values.flag("non-voting", false),
            values.flag("create-db", false));
    if (config.witness()) {
      checkWitness(values);
    }
    if (config.nonVoting() && config.witness()) {
      values.fault("non-voting", "must not be given with witness: a witness always votes", "true");
    } else if (config.nonVoting()
        && values.given("join").isEmpty()
        && values.given("follow").filter(Booleans::isTrue).isEmpty()) {
      values.fault(
          "non-voting", "is for a node that joins; for a member, use `marmot voting off`", "true");
    }
    return config;
  }

  private static void checkWitness(ConfigValues values) {
    values.refuseAll(FOR_SERVERS, "must not be given with witness, which has no database");
    if (values.given("raft-path").isEmpty()) {
      values.fault("raft-path", "is required for a witness: the directory for its raft logs", "");
    }
    if (Stream.of("bootstrap", "join", "follow")
        .allMatch(option -> values.given(option).isEmpty())) {
      values.fault("witness", "needs servers: give bootstrap or join, too", "true");
    }
  }
}
