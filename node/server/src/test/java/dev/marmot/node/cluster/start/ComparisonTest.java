package dev.marmot.node.cluster.start;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.cluster.start.Comparison.Agreed;
import dev.marmot.node.cluster.start.Comparison.Differing;
import dev.marmot.node.cluster.start.Comparison.Outcome;
import dev.marmot.node.cluster.start.Comparison.Replaced;
import dev.marmot.node.cluster.start.Comparison.Waiting;
import dev.marmot.proto.v1.FirstContent;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.TableSummary;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class ComparisonTest {
  private static final Set<Integer> THREE = Set.of(1, 2, 3);
  private static final Map<Integer, Long> FILES = Map.of(1, 10L, 2, 20L, 3, 30L);

  private final Map<Integer, FirstContent> known = new HashMap<>();

  private static TableSummary table(String name, long rows, String hash) {
    return TableSummary.newBuilder()
        .setName(name)
        .setRows(rows)
        .setHash(hash)
        .setColumns("k,v")
        .build();
  }

  private static FirstContent content(int node, TableSummary... tables) {
    return FirstContent.newBuilder()
        .setIdentity(NodeIdentity.newBuilder().setNodeId(node).setFile(node * 10L))
        .addAllTables(List.of(tables))
        .build();
  }

  private void says(int node, TableSummary... tables) {
    known.put(node, content(node, tables));
  }

  private void takes(int node, int seed) {
    known.put(node, known.getOrDefault(node, content(node)).toBuilder().setSeed(seed).build());
  }

  private void agreed(int node) {
    known.put(
        node,
        known.getOrDefault(node, content(node)).toBuilder()
            .setAgreed(true)
            .putAllFiles(FILES)
            .build());
  }

  private Outcome decide(int self) {
    return Comparison.decide(self, THREE, known);
  }

  private void assertBegins(int self, boolean take) {
    assertThat(decide(self)).isInstanceOf(Agreed.class);
    Agreed agreed = (Agreed) decide(self);
    assertThat(agreed.take()).isEqualTo(take);
    assertThat(agreed.content().getFilesMap()).isEqualTo(FILES);
    assertThat(agreed.content().getIdentity().getNodeId()).isEqualTo(self);
  }

  private String why(int self) {
    assertThat(decide(self)).isInstanceOf(Differing.class);
    return ((Differing) decide(self)).why();
  }

  @Test
  void sameRowsUnderOtherSchemas_differ_unlessOneIsTaken() {
    for (int node : THREE) {
      FirstContent content = content(node, table("t", 1, "a"));
      known.put(node, content.toBuilder().setSchema(node == 3 ? 8 : 7).build());
    }
    assertThat(why(1)).contains("declare different tables").contains("--seed-from");
    takes(3, 1);
    assertBegins(1, false);
    assertBegins(3, true);
  }

  @Test
  void untilEverybodyHasSpoken_nobodyBegins() {
    says(2, table("t", 1, "a"));
    assertThat(decide(2)).isEqualTo(new Waiting(List.of(1, 3)));
    says(1, table("t", 2, "b"));
    assertThat(decide(2)).as("a difference is told when all are there").isInstanceOf(Waiting.class);
  }

  @Test
  void equalFiles_begin_andRememberWhoseTheyAre() {
    says(1, table("t", 2, "a"), table("created already", 0, "0"));
    says(2, table("t", 2, "a"));
    says(3, table("t", 2, "a"));
    for (int node : THREE) {
      assertBegins(node, false);
    }
  }

  @Test
  void differences_areNamedWithRowsAndNodes() {
    says(1, table("equal", 1, "x"), table("t", 2, "a"), table("u", 1, "a"));
    says(2, table("equal", 1, "x"), table("t", 2, "b"), table("u", 1, "a"));
    says(3, table("equal", 1, "x"), table("t", 2, "a"));
    for (int node : THREE) {
      assertThat(why(node))
          .contains("t (nodes 1, 3: 2 rows; node 2: 2 other rows)")
          .contains("u (nodes 1, 2: 1 row; node 3: 0 rows)")
          .doesNotContain("equal (")
          .contains("with --merge-into 1 to merge")
          .contains("start nodes 1, 2, 3 with --seed-from");
    }
  }

  @Test
  void otherColumns_areADifference() {
    says(1, table("t", 1, "a"));
    says(2, table("t", 1, "a"));
    says(3, TableSummary.newBuilder(table("t", 1, "b")).setColumns("k,v,w").build());
    assertThat(why(1))
        .contains("t (nodes 1, 2: 1 row of columns k,v; node 3: 1 other row of columns k,v,w)");
  }

  @Test
  void seedFrom_replacesWhereFilesDiffer_andOnlyThere() {
    says(1, table("t", 2, "a"));
    says(2, table("t", 2, "a"));
    says(3, table("t", 5, "c"));
    takes(2, 1);
    assertThat(why(1)).contains("start nodes 1, 3");
    takes(3, 1);
    assertBegins(1, false);
    assertBegins(2, false);
    assertBegins(3, true);
  }

  @Test
  void contradictingSeeds_areRefused() {
    says(1, table("t", 1, "a"));
    says(2, table("t", 2, "b"));
    says(3, table("t", 3, "c"));
    takes(1, 2);
    takes(2, 1);
    assertThat(why(3))
        .contains("node 2 with --seed-from 1, node 1 with --seed-from 2")
        .contains("name the same node");
    known.remove(2);
    says(2, table("t", 2, "b"));
    takes(3, 1);
    assertThat(why(2)).as("node 1 takes node 2's itself").contains("name the same node");
  }

  @Test
  void rowsOfATableThatTheSeedLacks_areNotGivenUp() {
    says(1, table("t", 1, "a"));
    says(2, table("t", 1, "a"), table("mine", 7, "m"));
    says(3, table("t", 1, "a"));
    takes(2, 1);
    for (int node : THREE) {
      assertThat(why(node)).contains("node 2 cannot take").contains("lacks tables: mine (7 rows)");
    }
    says(1, table("t", 1, "a"), table("mine", 0, "0"));
    assertBegins(2, true);
  }

  @Test
  void aLateNode_goesByWhatTheOthersAgreedOn() {
    says(1, table("t", 1, "a"));
    agreed(1);
    says(3, table("t", 1, "a"));
    assertBegins(3, false); // node 2 need not be asked
    says(3, table("t", 2, "b"));
    assertThat(why(3)).contains("t (node 1: 1 row; node 3: 2 rows)").contains("--seed-from 1");
    takes(3, 1);
    assertBegins(3, true);
  }

  @Test
  void anotherFileThanTheOneThatWasCompared_isNotThatNode() {
    says(1, table("t", 1, "a"));
    agreed(1);
    known.put(
        3,
        content(3, table("t", 1, "a")).toBuilder()
            .setIdentity(NodeIdentity.newBuilder().setNodeId(3).setFile(31))
            .build());
    assertThat(decide(3)).isInstanceOf(Replaced.class);
    assertThat(((Replaced) decide(3)).why()).contains("lost or replaced").contains("--join");
  }

  @Test
  void whoTookTheRowsOfAnother_knowsWhatTheClusterBeganWith() {
    says(1, table("t", 1, "a"));
    says(2, table("t", 0, "0"));
    says(3, table("t", 0, "0"));
    takes(2, 1);
    takes(3, 1);
    FirstContent second = ((Agreed) decide(2)).content();
    known.clear();
    known.put(2, second);
    says(1, table("t", 1, "a"));
    assertBegins(1, false); // it may be late, although its rows are those that the others took
    known.put(1, file(1, 11));
    assertThat(decide(1)).as("its disk was emptied").isInstanceOf(Replaced.class);
  }

  private static FirstContent file(int node, long file) {
    return FirstContent.newBuilder()
        .setIdentity(NodeIdentity.newBuilder().setNodeId(node).setFile(file))
        .build();
  }

  @Test
  void aClusterThatReplicates_andDoesNotKnowTheNode_isNotBegunAgain() {
    says(1, table("t", 1, "a"));
    known.put(2, file(2, 20).toBuilder().setTaken(true).build());
    known.put(3, file(3, 30).toBuilder().setTaken(true).build());
    assertBegins(1, false); // nobody has anything yet
    known.put(3, known.get(3).toBuilder().setBegan(true).build());
    assertThat(decide(1)).isInstanceOf(Replaced.class);
    assertThat(((Replaced) decide(1)).why()).contains("replicates already").contains("--join");
  }

  @Test
  void afterANewFile_everybodySpeaksAgain() {
    FirstAnswers answers = new FirstAnswers();
    answers.hear(file(2, 20));
    answers.hear(file(3, 30));
    assertThat(answers.with(file(1, 10))).containsOnlyKeys(1, 3);
    answers.hear(file(2, 20));
    assertThat(answers.with(file(1, 10))).containsOnlyKeys(1, 2, 3);
    answers.hear(file(3, 31));
    assertThat(answers.with(file(1, 10))).containsOnlyKeys(1, 3);
  }

  @Test
  void whoTakesWhatTheClusterHas_isNotCompared() {
    says(1, table("t", 1, "a"));
    says(2, table("t", 1, "a"));
    known.put(3, content(3).toBuilder().setTaken(true).build());
    assertBegins(1, false);
  }

  @Test
  void manyDifferences_areCutShort() {
    Map<Integer, FirstContent> contents = new TreeMap<>();
    for (int node = 1; node <= 2; node++) {
      FirstContent.Builder content = content(node).toBuilder();
      for (int i = 0; i < 30; i++) {
        content.addTables(table("t" + i, node, "h" + node));
      }
      contents.put(node, content.build());
    }
    assertThat(ContentDifferences.between(new TreeMap<>(contents))).endsWith(" and 10 more");
  }

  private void change(int node, UnaryOperator<FirstContent.Builder> change) {
    known.put(node, change.apply(known.getOrDefault(node, content(node)).toBuilder()).build());
  }

  private void differingFiles_andNodeThreeSaysMergeIntoTwo() {
    for (int node : THREE) {
      says(node, table("equal", 1, "x"), table("t", node == 3 ? 2 : 1, node == 3 ? "b" : "a"));
    }
    change(3, content -> content.setMergeInto(2));
  }

  @Test
  void mergeInto_onOneNode_hasTheTargetMerge_andAllOthersTakeItsRows() {
    differingFiles_andNodeThreeSaysMergeIntoTwo();
    assertThat(decide(1)).isEqualTo(new Comparison.AwaitingMerge(2));
    Comparison.Merging plan = (Comparison.Merging) decide(2);
    assertThat(plan.equalTables()).isEqualTo(Map.of(1, Set.of("equal", "t"), 3, Set.of("equal")));

    change(2, content -> content.setMerging(7));
    change(3, content -> content.clearMergeInto().setSeed(2));
    assertThat(decide(1))
        .as("nobody agrees while node 2 may commit")
        .isEqualTo(new Comparison.Offering(2, 7));

    known.put(2, plan.content());
    assertBegins(1, true);
    assertBegins(3, true);
  }

  @Test
  void mergeInto_thatCannotWork_saysWhy() {
    differingFiles_andNodeThreeSaysMergeIntoTwo();
    change(2, content -> content.setMergeFailure("cannot merge: x"));
    assertThat(why(1)).contains("cannot merge: x").contains("restart node 2");
    takes(1, 2);
    assertThat(why(2)).contains("restart node 1 without --seed-from");
    change(2, content -> content.setMergeInto(3));
    assertThat(why(2)).contains("names nodes 2, 3");
  }

  @Test
  void advice_namesANodeThatHasAllTables() {
    says(1, table("t", 9, "a"));
    says(2, table("t", 1, "b"), table("u", 1, "c"));
    says(3);
    assertThat(why(1)).contains("--merge-into 2");
    says(3, table("v", 1, "d"));
    assertThat(why(1)).contains("give the files the same tables");
  }

  @Test
  void anOvertakenMessage_doesNotEndAMerge() {
    FirstAnswers answers = new FirstAnswers();
    FirstContent merging = file(2, 20).toBuilder().setMerging(7).setRevision(1).build();
    answers.hear(merging);
    answers.hear(file(2, 20));
    assertThat(answers.with(file(1, 10))).containsEntry(2, merging);
  }
}
