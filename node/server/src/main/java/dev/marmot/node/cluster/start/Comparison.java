package dev.marmot.node.cluster.start;

import dev.marmot.node.cluster.identity.StartCheck;
import dev.marmot.proto.v1.FirstContent;
import dev.marmot.proto.v1.TableSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Whether a node may begin to replicate, by what the nodes of a new cluster hold. Pure. */
final class Comparison {
  private Comparison() {}

  /** What this node does. */
  sealed interface Outcome {}

  /** Not known yet: these nodes have not said what they hold. */
  record Waiting(List<Integer> nodes) implements Outcome {
    Waiting {
      nodes = List.copyOf(nodes);
    }
  }

  /** Not now: the operator has to decide something. */
  record Differing(String why) implements Outcome {}

  /** Another node is about to merge the files, and has not asked for them yet. */
  record AwaitingMerge(int node) implements Outcome {}

  /** Another node merges the files: this one offers its own, and decides nothing by itself. */
  record Offering(int node, long attempt) implements Outcome {}

  /**
   * This node merges the files, once all other nodes have prepared for that.
   *
   * @param equalTables by the nodes whose files it merges
   * @param content what it says afterwards
   */
  record Merging(SortedMap<Integer, Set<String>> equalTables, FirstContent content)
      implements Outcome {}

  /** Never: this node is not the one that was compared. */
  record Replaced(String why) implements Outcome {}

  /**
   * It may.
   *
   * @param take whether its own rows have to give way to the others' first
   * @param content what it says from then on: what the cluster began with, and with which files
   */
  record Agreed(boolean take, FirstContent content) implements Outcome {
    /** One that takes the rows of others knows as well as they do what those were. */
    static Agreed of(
        FirstContent own,
        FirstContent theirs,
        boolean take,
        Map<Integer, Long> files,
        List<Integer> witnesses) {
      boolean witness =
          own.getIdentity().getWitness(); // it tells late founders what the others had

      FirstContent content =
          (take || witness ? theirs : own)
              .toBuilder()
                  .setIdentity(own.getIdentity())
                  .clearSeed()
                  .clearBegan()
                  .clearMergeInto()
                  .clearMerging()
                  .clearPrepared()
                  .clearMergeFailure()
                  .clearRevision()
                  .clearWitnesses()
                  .addAllWitnesses(witnesses)
                  .setAgreed(true)
                  .clearFiles()
                  .putAllFiles(files)
                  .build();
      return new Agreed(take && !witness, content);
    }
  }

  /**
   * Decides for one node.
   *
   * @param members everybody who has to agree
   * @param known what nodes have said, this one included
   */
  static Outcome decide(int self, Set<Integer> members, Map<Integer, FirstContent> known) {
    FirstContent own = known.getOrDefault(self, FirstContent.getDefaultInstance());
    SortedMap<Integer, FirstContent> others = new TreeMap<>(known);
    others.remove(self);
    List<Long> compared =
        others.values().stream()
            .map(theirs -> theirs.getFilesMap().get(self))
            .filter(Objects::nonNull)
            .toList();
    if (compared.stream().anyMatch(file -> file != own.getIdentity().getFile())) {
      return own.getIdentity().getWitness()
          ? new Replaced(
              "cannot start node %d: the cluster knows it with another directory, and it must not vote without its raft logs; put the directory back, or move it aside and %s"
                  .formatted(self, StartCheck.REJOIN))
          : replaced(self, "the cluster knows it with another file");
    }
    for (Map.Entry<Integer, FirstContent> other : others.entrySet()) {
      if (other.getValue().getAgreed()) {
        return join(self, own, other.getKey(), other.getValue());
      }
    }
    for (Map.Entry<Integer, FirstContent> other : others.entrySet()) {
      if (other.getValue().getMerging() != 0) {
        return new Offering(other.getKey(), other.getValue().getMerging());
      }
    }
    Set<Integer> missing = new TreeSet<>(members);
    missing.removeAll(known.keySet());
    if (!missing.isEmpty()) {
      return new Waiting(List.copyOf(missing));
    }
    if (compared.isEmpty() && others.values().stream().anyMatch(FirstContent::getBegan)) {
      // It began with the file of each member, and those who remember them are gone.
      return replaced(self, "the cluster replicates already, and no member knows its file");
    }
    return compare(self, members, known);
  }

  /** All members have spoken, and none has begun. */
  private static Outcome compare(int self, Set<Integer> members, Map<Integer, FirstContent> known) {
    FirstContent own = known.getOrDefault(self, FirstContent.getDefaultInstance());
    List<Integer> witnesses = new ArrayList<>();
    SortedMap<Integer, FirstContent> bringing = new TreeMap<>();
    Map<Integer, Long> files = new TreeMap<>();
    for (int node : new TreeSet<>(members)) {
      FirstContent content = known.getOrDefault(node, FirstContent.getDefaultInstance());
      files.put(node, content.getIdentity().getFile());
      if (content.getIdentity().getWitness()) {
        witnesses.add(node);
      } else if (!content.getTaken() && content.getSeed() == 0) {
        bringing.put(node, content);
      }
    }
    Optional<String> witnessProblem =
        witnesses.containsAll(members)
            ? Optional.of("all nodes are witnesses; start at least one with a database")
            : Optional.empty();
    if (witnessProblem.isEmpty() && wantsMerge(bringing, known)) {
      return merge(self, bringing, known, Agreed.of(own, own, false, files, witnesses).content());
    }
    Optional<String> problem =
        witnessProblem
            .or(() -> seedProblem(bringing.keySet(), known))
            .or(() -> differences(bringing, known));
    if (problem.isPresent()) {
      return new Differing(problem.get());
    }
    FirstContent seed =
        own.getIdentity().getWitness()
            ? bringing.values().stream().findFirst().orElse(own)
            : known.getOrDefault(own.getSeed(), own);
    boolean take = own.getSeed() != 0 && differ(self, own, own.getSeed(), seed);
    return Agreed.of(own, seed, take, files, witnesses);
  }

  private static boolean wantsMerge(
      SortedMap<Integer, FirstContent> bringing, Map<Integer, FirstContent> known) {
    return !MergeChoice.targets(known).isEmpty()
        && (difference(bringing).isPresent()
            || known.values().stream().anyMatch(content -> content.getSeed() != 0));
  }

  private static Outcome merge(
      int self,
      SortedMap<Integer, FirstContent> bringing,
      Map<Integer, FirstContent> known,
      FirstContent agreed) {
    Optional<String> problem = MergeChoice.problem(bringing, known);
    int target = MergeChoice.targets(known).first();
    if (problem.isPresent()) {
      return new Differing(problem.get());
    }
    return target == self
        ? new Merging(
            MergeChoice.equalTables(self, agreed, bringing),
            agreed.toBuilder().setMergedInto(self).build())
        : new AwaitingMerge(target);
  }

  private static Replaced replaced(int self, String why) {
    return new Replaced(
        "cannot start node %d: %s, so its file and its directory were lost or replaced;"
                .formatted(self, why)
            + " put both back, or "
            + StartCheck.REJOIN);
  }

  /** The others replicate already: they had agreed with this node's file. */
  private static Outcome join(int self, FirstContent own, int node, FirstContent theirs) {
    if (theirs.getMergedInto() != 0) {
      return Agreed.of(own, theirs, true, theirs.getFilesMap(), theirs.getWitnessesList());
    }
    boolean differs = !own.getIdentity().getWitness() && differ(self, own, node, theirs);
    if (differs && own.getSeed() == 0) {
      return new Differing(
          "the file differs from what the cluster began with: %s; start this node with --seed-from"
                  .formatted(between(self, own, node, theirs))
              + " %d to take the content of the cluster (a copy of the file is kept)"
                  .formatted(node));
    }
    Optional<String> onlyHere = differs ? onlyOne(self, own, node, theirs) : Optional.empty();
    return onlyHere.isPresent()
        ? new Differing(onlyHere.get())
        : Agreed.of(own, theirs, differs, theirs.getFilesMap(), theirs.getWitnessesList());
  }

  private static Optional<String> seedProblem(
      Set<Integer> bringing, Map<Integer, FirstContent> known) {
    Map<Integer, List<Integer>> takers = new TreeMap<>();
    new TreeMap<>(known)
        .forEach(
            (node, content) -> {
              if (content.getSeed() != 0) {
                takers.computeIfAbsent(content.getSeed(), unused -> new ArrayList<>()).add(node);
              }
            });
    boolean unclear = takers.size() > 1 || !bringing.containsAll(takers.keySet());
    if (!unclear) {
      return Optional.empty();
    }
    String who =
        takers.entrySet().stream()
            .map(e -> ContentDifferences.nodes(e.getValue()) + " with --seed-from " + e.getKey())
            .collect(Collectors.joining(", "));
    return Optional.of(
        ("the nodes disagree on whose content to keep: %s; name the same node on all, and start"
                    + " that node")
                .formatted(who)
            + " with its own id or without the option");
  }

  private static Optional<String> difference(SortedMap<Integer, FirstContent> bringing) {
    String tables = ContentDifferences.between(bringing);
    if (bringing.values().stream().map(FirstContent::getSchema).distinct().count() > 1) {
      return Optional.of(
          (tables.isEmpty()
                  ? "the files of the nodes"
                  : "the files of the nodes differ: " + tables + "; they also")
              + " declare different tables, indexes, views or triggers, or differ in user_version or application_id (all get the schema of the node that you choose)");
    }
    return tables.isEmpty()
        ? Optional.empty()
        : Optional.of("the files of the nodes differ: " + tables);
  }

  private static Optional<String> differences(
      SortedMap<Integer, FirstContent> bringing, Map<Integer, FirstContent> known) {
    Optional<String> difference = difference(bringing);
    if (difference.isPresent()) {
      boolean seeded = known.values().stream().anyMatch(content -> content.getSeed() != 0);
      return Optional.of(
          difference.get()
              + "; "
              + MergeChoice.advice(bringing)
              + (seeded
                  ? "; to merge, also restart the nodes that have --seed-from without it"
                  : ""));
    }
    for (Map.Entry<Integer, FirstContent> entry : new TreeMap<>(known).entrySet()) {
      int seed = entry.getValue().getSeed();
      FirstContent content = known.get(seed);
      if (seed != 0 && content != null) {
        Optional<String> only = onlyOne(entry.getKey(), entry.getValue(), seed, content);
        if (only.isPresent()) {
          return only;
        }
      }
    }
    return Optional.empty();
  }

  /** Rows of a table that the other node does not have at all have nothing to give way to. */
  private static Optional<String> onlyOne(
      int taker, FirstContent content, int giver, FirstContent theirs) {
    Set<String> there =
        theirs.getTablesList().stream().map(TableSummary::getName).collect(Collectors.toSet());
    List<String> only =
        content.getTablesList().stream()
            .filter(table -> table.getRows() > 0 && !there.contains(table.getName()))
            .map(table -> "%s (%d rows)".formatted(table.getName(), table.getRows()))
            .toList();
    return only.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "node %d cannot take the content of node %d, which lacks tables: %s; choose a node that"
                    .formatted(taker, giver, String.join(", ", only))
                + " has them, or stop node %d, run `marmot cleanup` on its file, drop them there,"
                    .formatted(taker)
                + " delete its raft-path and start it again");
  }

  private static boolean differ(int one, FirstContent content, int other, FirstContent theirs) {
    return !between(one, content, other, theirs).isEmpty();
  }

  private static String between(int one, FirstContent content, int other, FirstContent theirs) {
    SortedMap<Integer, FirstContent> both = new TreeMap<>();
    both.put(one, content);
    both.put(other, theirs);
    String tables = ContentDifferences.between(both);
    return tables.isEmpty() && content.getSchema() != theirs.getSchema()
        ? "nodes %d and %d have different schemas".formatted(one, other)
        : tables;
  }
}
