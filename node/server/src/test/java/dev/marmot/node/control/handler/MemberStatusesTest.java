package dev.marmot.node.control.handler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.NodeSummary;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemberStatusesTest {
  /**
   * S is a server, W a witness, R a read replica, C a server that catches up, and x a voter that is
   * down.
   */
  @ParameterizedTest
  @CsvSource({
    "S,0", "SS,0", "SSS,1", "SSx,0", "Sxx,-1", "SSxx,-1", "SSW,1", "SWW,0", "SSR,0", "SSC,0",
    "SCC,0", "SSSS,1", "SSSSS,2", "SSSSx,1"
  })
  void toleratedFailures(String members, int expected) {
    assertThat(
            MemberStatuses.toleratedFailures(
                members
                    .chars()
                    .mapToObj(
                        kind ->
                            MemberStatus.newBuilder()
                                .setReachable(kind != 'x')
                                .setWitness(kind == 'W')
                                .setNonVoting(kind == 'R')
                                .setSummary(
                                    NodeSummary.newBuilder()
                                        .setState(kind == 'C' ? "WAITING" : "REPLICATING"))
                                .build())
                    .toList()))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"1999,false,", "2000,false,2 s ahead of", "-60400,false,60 s behind", "60000,true,"})
  void clockWarnings(long ahead, boolean witness, @Nullable String expected) {
    MemberStatus member =
        MemberStatus.newBuilder()
            .setNode(2)
            .setReachable(true)
            .setWitness(witness)
            .setClockAheadMillis(ahead)
            .build();

    assertThat(MemberStatuses.clockWarnings(List.of(member)))
        .hasSize(expected == null ? 0 : 1)
        .allMatch(it -> it.startsWith("the clock of node 2 is " + expected));
  }
}
