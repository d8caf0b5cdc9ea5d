package dev.marmot.node.simulation.oracle;

import dev.marmot.node.simulation.oracle.Commit.Action;
import dev.marmot.sqlite.RowImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The history between two moments at which the cluster is idle: what the applications committed,
 * and what the driver did to the nodes.
 */
public final class Round {
  /**
   * An update that a node sent without its before-image.
   *
   * @param table empty, like the row, if the driver sees only the node's metric
   */
  record WholeUpdate(int node, String table, String row) {}

  final Contents before;

  /** In the order of real time. */
  final List<Commit> commits = new ArrayList<>();

  /** The contending transactions with which the round began. */
  final Set<Commit> contending = new HashSet<>();

  /** The keys that the applications were told, by token. */
  final Map<String, String> keys;

  /** The unique values that an application has read back after writing them. */
  final Set<String> written = new HashSet<>();

  final Set<WholeUpdate> wholeUpdates = new LinkedHashSet<>();
  final Set<Finding> seenByReaders = new LinkedHashSet<>();

  private final Set<Commit> confirmed = new HashSet<>();
  private final Set<Commit> durable = new HashSet<>();

  private final Set<Commit> onLostDisk = new HashSet<>();

  private final Set<Integer> primaries = new HashSet<>();
  private final Set<Integer> fenced = new HashSet<>();
  private boolean lags;

  Round(Contents before) {
    this.before = before;
    this.keys = new HashMap<>(before.keys());
  }

  void add(Commit commit) {
    commits.add(commit);
  }

  /** Marmot has reported that the commit is on a majority, so no fault may lose it. */
  public void confirmed(Commit commit) {
    confirmed.add(commit);
  }

  /** Everything in the node's file survives a power loss. */
  public void synced(int node) {
    of(node).forEach(durable::add);
  }

  /** The file is as it was when it was last synced; a plain file would lose the same commits. */
  public void lostPower(int node) {
    commits.removeIf(it -> it.node() == node && !durable.contains(it) && !confirmed.contains(it));
  }

  public void lostDisk(int node) {
    of(node).forEach(onLostDisk::add);
  }

  /** A node may lack the others' writes for many seconds, as any real process can. */
  void lags() {
    lags = true;
  }

  boolean hasLagged() {
    return lags;
  }

  /** The node is the only writer during some of this round. */
  public void primary(int node) {
    primaries.add(node);
  }

  /** The node loses the right to write without having sent its commits first. */
  public void fenced(int node) {
    fenced.add(node);
  }

  /** The node has sent this image in place of a patch, or as an insert. */
  public void sentWhole(int node, RowImage image, boolean asInsert) {
    String row = LoggedRow.token(image);
    if (!asInsert
        || (before.rows(image.table()).containsKey(row) && !did(Action.CHANGE_KEY, row))) {
      wholeUpdates.add(new WholeUpdate(node, image.table(), row));
    }
  }

  Stream<Commit> of(int node) {
    return commits.stream().filter(it -> it.node() == node);
  }

  boolean mayRollBack(Commit commit) {
    return !confirmed.contains(commit) && fenced.contains(commit.node());
  }

  boolean mayVanish(Commit commit) {
    return !confirmed.contains(commit) && onLostDisk.contains(commit);
  }

  boolean hasPrimary() {
    return !primaries.isEmpty();
  }

  /** Whether the manual allows this: the node was the only writer. */
  boolean hasStatedCause(WholeUpdate update) {
    return primaries.contains(update.node());
  }

  /** Whether the manual allows that: a switch was forced. */
  boolean losesIncrements() {
    return !fenced.isEmpty();
  }

  /** The nodes whose applications have named the row; all writers for an empty token. */
  IntStream writers(String row) {
    return commits.stream()
        .filter(it -> row.isEmpty() || it.names(row))
        .mapToInt(Commit::node)
        .distinct();
  }

  /** Whether a new row has got the key of one with which the round began. */
  boolean reusesKey(String table, String row) {
    return before.rows(table).keySet().stream()
        .anyMatch(it -> !it.equals(row) && Objects.equals(keys.get(it), keys.get(row)));
  }

  boolean did(Action action, String row) {
    return commits.stream().anyMatch(it -> it.actions().contains(action) && it.names(row));
  }

  /** The contending transactions of a workload, if they were committed on two nodes. */
  List<Commit> pair(Workload workload) {
    List<Commit> pair =
        commits.stream()
            .filter(it -> it.workload() == workload && contending.contains(it))
            .toList();
    return pair.size() == 2 && pair.get(0).node() != pair.get(1).node() ? pair : List.of();
  }
}
