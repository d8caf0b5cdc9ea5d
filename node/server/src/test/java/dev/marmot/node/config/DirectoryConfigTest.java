package dev.marmot.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DirectoryConfigTest {
  @TempDir private Path folder;

  private NodeConfig load(String... pairs) {
    Map<String, String> options =
        new HashMap<>(
            Map.of(
                "node-id",
                "1",
                "data-dir",
                folder + "/data/",
                "exec",
                "serve",
                "bind",
                "127.0.0.1:8610"));
    for (int at = 0; at < pairs.length; at += 2) {
      options.put(pairs[at], pairs[at + 1]);
    }
    return NodeConfigLoader.load(options, Map.of());
  }

  @Test
  void directory_impliesOnePrimaryWithItsLogsBesideIt() {
    NodeConfig config = load();
    assertThat(config.availability().election().onePrimary()).isTrue();
    assertThat(config.raft().directory()).isEqualTo(folder.resolve("data-raft/node-1"));
  }

  @ParameterizedTest
  @CsvSource({
    "db-path, app.db, must not be given with data-dir",
    "feed, true, it is for a single database",
    "writers, ALL, only the primary runs the application",
    "proxy-forward, writes, only the primary runs the application",
    "exclude, /, must not name the directory itself",
    "exclude, {a, must be patterns"
  })
  void optionThatCannotHold_isRefused(String option, String value, String why) {
    assertThatThrownBy(() -> load(option, value)).hasMessageContainingAll(option, why);
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '"',
      value = {"echo 'it' is # first, it is|running|", "echo failed; false, failed|"})
  void commandBefore_mustSucceedFirstAndIsNeverShown(String before, String output)
      throws IOException {
    NodeConfig config = load("exec-before", before, "exec", "echo 'running'");
    Process bash =
        new ProcessBuilder("bash", "-c", config.availability().exec().orElseThrow().command())
            .start();

    assertThat(new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .isEqualTo(output.replace('|', '\n'));
    assertThat(config.toString()).doesNotContain("echo");
  }
}
