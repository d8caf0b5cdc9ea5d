package dev.marmot.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MembershipConfigTest {
  private static NodeConfig load(String options) {
    Map<String, String> given = new HashMap<>(Map.of("node-id", "3", "bind", "127.0.0.1:8613"));
    for (String option : options.split(" ", -1)) {
      String[] parts = option.split("=", 2);
      given.put(parts[0], parts[1]);
    }
    return NodeConfigLoader.load(given, Map.of());
  }

  @Test
  void aWitness_needsNoDatabase() {
    assertThat(load("witness=true raft-path=r join=127.0.0.1:8611").witness()).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
    witness=true join=127.0.0.1:8611 | is required for a witness
    witness=true raft-path=r | needs servers
    witness=true raft-path=r join=127.0.0.1:8611 db-path=a.db | which has no database
    witness=true raft-path=r join=127.0.0.1:8611 non-voting=true | a witness always votes
    non-voting=true db-path=a.db | is for a node that joins
    """)
  void contradictions_areRefused(String options, String fault) {
    assertThatThrownBy(() -> load(options))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining(fault);
  }
}
