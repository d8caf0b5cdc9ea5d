package dev.marmot.node.cluster.verify;

import dev.marmot.proto.v1.DifferingTable;
import dev.marmot.proto.v1.VerifiedIndex;
import dev.marmot.proto.v1.VerifyHashesReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The search indexes of the nodes, compared. Immutable.
 *
 * @param compared how many were
 * @param notCompared the others, each with the reason
 */
record IndexComparison(int compared, List<DifferingTable> differences, List<String> notCompared) {
  static final IndexComparison NONE = new IndexComparison(0, List.of(), List.of());

  /**
   * @param replies by node
   * @param members how many nodes there are, whether they answered or not
   */
  static IndexComparison of(Map<Integer, VerifyHashesReply> replies, int members) {
    Map<String, Map<Integer, VerifiedIndex>> indexes = new TreeMap<>();
    Set<Integer> nodes = new TreeSet<>(replies.keySet());
    List<String> notCompared = new ArrayList<>();
    for (Map.Entry<Integer, VerifyHashesReply> reply : replies.entrySet()) {
      for (VerifiedIndex index : reply.getValue().getIndexesList()) {
        indexes.computeIfAbsent(index.getName(), n -> new TreeMap<>()).put(reply.getKey(), index);
      }
    }
    int compared = 0;
    List<DifferingTable> differences = new ArrayList<>();
    for (Map.Entry<String, Map<Integer, VerifiedIndex>> index : indexes.entrySet()) {
      Optional<String> problem =
          index.getValue().entrySet().stream()
              .filter(node -> !node.getValue().getProblem().isEmpty())
              .map(node -> node.getValue().getProblem() + " (node " + node.getKey() + ")")
              .findFirst();
      if (problem.isPresent()) {
        notCompared.add("search index " + index.getKey() + ": " + problem.get());
      } else {
        compared++;
        difference(index.getKey(), index.getValue(), nodes, members).ifPresent(differences::add);
      }
    }
    return indexes.isEmpty() ? NONE : new IndexComparison(compared, differences, notCompared);
  }

  private static Optional<DifferingTable> difference(
      String name, Map<Integer, VerifiedIndex> having, Set<Integer> nodes, int members) {
    Map<Optional<Long>, List<Integer>> groups =
        nodes.stream()
            .collect(
                Collectors.groupingBy(
                    node -> Optional.ofNullable(having.get(node)).map(VerifiedIndex::getDigest)));
    if (groups.size() < 2) {
      return Optional.empty();
    }
    Difference.Sides sides = Difference.sides(groups.values(), members);
    return Optional.of(
        DifferingTable.newBuilder()
            .setTable(name)
            .setSearchIndex(true)
            .addAllMajority(sides.majority())
            .addAllDiffering(sides.differing())
            .addAllMissing(sides.differing().stream().filter(n -> !having.containsKey(n)).toList())
            .build());
  }
}
