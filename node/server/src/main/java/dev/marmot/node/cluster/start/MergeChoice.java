package dev.marmot.node.cluster.start;

import dev.marmot.proto.v1.FirstContent;
import dev.marmot.proto.v1.TableSummary;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/** What {@code --merge-into} means for files that differ. Pure functions. */
final class MergeChoice {
  private MergeChoice() {}

  /** The nodes that any member was told to merge into. */
  static SortedSet<Integer> targets(Map<Integer, FirstContent> known) {
    return known.values().stream()
        .map(FirstContent::getMergeInto)
        .filter(node -> node != 0)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Why the files cannot be merged as the options say; empty if they can.
   *
   * @param bringing the nodes that have rows of their own and no --seed-from
   */
  static Optional<String> problem(
      SortedMap<Integer, FirstContent> bringing, Map<Integer, FirstContent> known) {
    SortedSet<Integer> targets = targets(known);
    int target = targets.first();
    List<Integer> seeded = nodes(known, (node, content) -> content.getSeed() != 0);
    FirstContent into = bringing.get(target);
    if (targets.size() > 1) {
      return Optional.of(
          "--merge-into names %s; name one node, and restart the nodes that named another"
              .formatted(ContentDifferences.nodes(List.copyOf(targets))));
    } else if (!seeded.isEmpty()) {
      return Optional.of(
          "--merge-into and --seed-from exclude each other; restart %s without --seed-from, or all nodes without --merge-into"
              .formatted(ContentDifferences.nodes(seeded)));
    } else if (into == null) {
      return Optional.of(
          "cannot merge into node %d, which has no rows of its own; name one of %s"
              .formatted(target, ContentDifferences.nodes(List.copyOf(bringing.keySet()))));
    }
    return Optional.of(into.getMergeFailure())
        .filter(why -> !why.isEmpty())
        .map(why -> "%s; no file was changed; restart node %d to try again".formatted(why, target));
  }

  private static List<Integer> nodes(
      Map<Integer, FirstContent> known, BiPredicate<Integer, FirstContent> wanted) {
    return known.entrySet().stream()
        .filter(one -> wanted.test(one.getKey(), one.getValue()))
        .map(Map.Entry::getKey)
        .sorted()
        .toList();
  }

  /** For each other node, the tables that held the same rows there and on the target. */
  static SortedMap<Integer, Set<String>> equalTables(
      int target, FirstContent into, SortedMap<Integer, FirstContent> bringing) {
    SortedMap<Integer, Set<String>> equal = new TreeMap<>();
    bringing.forEach(
        (node, content) ->
            equal.put(
                node,
                content.getTablesList().stream()
                    .filter(Set.copyOf(into.getTablesList())::contains)
                    .map(TableSummary::getName)
                    .collect(Collectors.toSet())));
    equal.remove(target);
    return equal;
  }

  /** The operator's choices, as the end of a sentence. */
  static String advice(SortedMap<Integer, FirstContent> bringing) {
    String merge =
        bringing.entrySet().stream()
            .filter(
                one ->
                    bringing.values().stream().allMatch(other -> fitsInto(other, one.getValue())))
            .max(Comparator.comparingLong(one -> rows(one.getValue())))
            .map(
                one ->
                    "either restart any one node with --merge-into %d to merge the files (where rows differ, those of the node that you name stay and the others go to the conflict log)"
                        .formatted(one.getKey()))
            .orElse(
                "either give the files the same tables and columns, and restart any one node with --merge-into and the id of the node whose rows win (the others go to the conflict log)");
    return "%s, or start %s with --seed-from and the id of the node whose content to keep (a copy of each other file is kept)"
        .formatted(merge, ContentDifferences.nodes(List.copyOf(bringing.keySet())));
  }

  private static long rows(FirstContent content) {
    return content.getTablesList().stream().mapToLong(TableSummary::getRows).sum();
  }

  private static boolean fitsInto(FirstContent source, FirstContent target) {
    Map<String, String> columns =
        target.getTablesList().stream()
            .collect(Collectors.toMap(TableSummary::getName, TableSummary::getColumns));
    return source.getTablesList().stream()
        .allMatch(
            table ->
                table.getRows() == 0 || table.getColumns().equals(columns.get(table.getName())));
  }
}
