package dev.marmot.sqlite.capture.patch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.schema.Sql;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MergePolicyTest {
  private static MergePolicy with(MergePolicy policy, String rules) {
    return policy.changed(PolicyRule.parse(rules), List.of());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "counter posts.views",
        "\uFEFF COUNTER Posts . Views ;\r\n",
        "counter \"posts\".[VIEWS]",
        "counter posts.views,views"
      })
  void rule_asPeopleWriteIt_isTheSame(String text) {
    assertThat(with(MergePolicy.MERGE, text).text()).isEqualTo("1 merge *; counter posts.views");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "count posts.views|a rule begins with",
        "counter posts|counter needs TABLE.COLUMN",
        "counter *|counter needs TABLE.COLUMN",
        "group t.a|group needs",
        "merge t.a|merge needs TABLE or *",
        "merge|merge needs",
        "merge \"t|unclosed quote",
        "merge t -- why|comment"
      })
  void rule_thatIsNone_saysWhatWasExpected(String text, String message) {
    assertThatThrownBy(() -> PolicyRule.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a; b", "*", "x\"y", "a--b", "größe", "a.b,c"})
  void unusualName_survivesBeingStored(String name) {
    MergePolicy policy = with(MergePolicy.MERGE, "counter %1$s.%1$s".formatted(Sql.quote(name)));

    assertThat(MergePolicy.parse(policy.text())).isEqualTo(policy);
    assertThat(policy.counts(name, name)).isTrue();
    assertThat(policy.counts(name, "other")).isFalse();
  }

  @Test
  void ruleForATable_beatsTheOneForAll() {
    MergePolicy most = with(MergePolicy.MERGE, "overwrite Cache; counter cache.*");
    MergePolicy one = with(MergePolicy.MERGE, "overwrite *; merge users");

    assertThat(List.of(most.merges("users"), most.merges("cache"), most.counts("cache", "n")))
        .containsExactly(true, false, false);
    assertThat(List.of(one.merges("Users"), one.merges("cache"))).containsExactly(true, false);
  }

  @Test
  void removingTheRuleForAll_leavesWholeRows() {
    assertThat(MergePolicy.MERGE.changed(List.of(), PolicyRule.parse("merge *")).text())
        .isEqualTo("1 overwrite *");
  }
}
