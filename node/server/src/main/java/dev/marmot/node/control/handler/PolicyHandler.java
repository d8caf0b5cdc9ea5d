package dev.marmot.node.control.handler;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.ChangePolicyRequest;
import dev.marmot.proto.v1.Fence;
import dev.marmot.proto.v1.PolicyReply;
import dev.marmot.proto.v1.PolicyRequest;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.machine.store.PolicyView;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** Shows and changes the cluster's merge policy. Immutable. */
record PolicyHandler(NodeParts node) {
  /** A policy travels in one entry of the order log. */
  private static final int MOST_CHARACTERS = 100_000;

  private static final Duration ORDERED_WITHIN = Duration.ofSeconds(8);
  private static final long POLL_MILLIS = 20;

  /** A fence is lost when its epoch ends. A second one of the same version has no effect. */
  private static final int POLLS_PER_PROPOSAL = 100;

  private PolicyView view() {
    return node.store().policy();
  }

  PolicyReply show(PolicyRequest request) {
    MergePolicy policy = view().present();
    return PolicyReply.newBuilder()
        .setVersion(policy.version())
        .addAllRules(policy.rules().stream().map(PolicyRule::toString).toList())
        .addAllWarnings(view().problems(policy, policy.rules()))
        .build();
  }

  /** For the status: a counter that was renamed is an ordinary column again. */
  List<String> warnings() {
    MergePolicy policy = view().present();
    List<PolicyRule> withColumns =
        policy.rules().stream()
            .filter(rule -> rule.kind().hasColumns() && policy.merges(rule.table().orElseThrow()))
            .toList();
    return view().problems(policy, withColumns).stream()
        .map(line -> "the policy's " + line + "; see `marmot policy`")
        .toList();
  }

  CompletionStage<PolicyReply> change(ChangePolicyRequest request) {
    List<PolicyRule> added = rules("add", request.getAdd());
    List<PolicyRule> removed = rules("remove", request.getRemove());
    if (added.isEmpty() && removed.isEmpty()) {
      throw ClusterFaults.invalid("add: must name a rule, such as `counter posts.views`");
    }
    MergePolicy present = view().present();
    for (PolicyRule rule : removed) {
      if (!present.rules().contains(rule)) {
        throw ClusterFaults.invalid(
            "remove: the policy has no rule `%s`; see `marmot policy`".formatted(rule));
      }
    }

    List<String> problems =
        request.getForce() ? List.of() : view().problems(present.changed(added, removed), added);
    if (!problems.isEmpty()) {
      throw ClusterFaults.invalid(
          "add: " + problems.get(0) + "; correct it, or add it anyway with --force");
    }
    return order(added, removed, System.nanoTime() + ORDERED_WITHIN.toNanos(), 0);
  }

  private static List<PolicyRule> rules(String option, String text) {
    if (text.length() > MOST_CHARACTERS) {
      throw ClusterFaults.invalid(
          "%s: must have at most %d characters".formatted(option, MOST_CHARACTERS));
    }
    try {
      return PolicyRule.parse(text);
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, option + ": " + e.getMessage(), e);
    }
  }

  /**
   * Proposes the change until this node's policy has it; another operator's change may come first.
   */
  private CompletionStage<PolicyReply> order(
      List<PolicyRule> added, List<PolicyRule> removed, long deadline, int polls) {
    MergePolicy present = view().present();
    MergePolicy next = present.changed(added, removed);
    if (next.rules().equals(present.rules())) {
      return CompletableFuture.completedFuture(show(PolicyRequest.getDefaultInstance()));
    }
    if (next.text().length() > MOST_CHARACTERS) {
      throw ClusterFaults.invalid(
          "add: the policy must have at most %d characters; use * for tables or columns"
              .formatted(MOST_CHARACTERS));
    }
    if (System.nanoTime() - deadline > 0) {
      throw new ControlException(
          Kind.UNKNOWN_OUTCOME,
          "cannot confirm the change of the policy: this node has not applied it yet; see `marmot status`, then `marmot policy`");
    }
    if (polls % POLLS_PER_PROPOSAL == 0) {
      node.replicator()
          .propose(
              Fence.newBuilder()
                  .setId(UUID.randomUUID().toString())
                  .setPolicy(next.text())
                  .build());
    }
    return CompletableFuture.runAsync(
            () -> {}, CompletableFuture.delayedExecutor(POLL_MILLIS, TimeUnit.MILLISECONDS))
        .thenCompose(waited -> order(added, removed, deadline, polls + 1));
  }
}
