package dev.marmot.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExecConfigTest {
  private static NodeConfig load(String... pairs) {
    Map<String, String> options =
        new HashMap<>(Map.of("node-id", "1", "db-path", "app.db", "bind", "127.0.0.1:8610"));
    for (int at = 0; at < pairs.length; at += 2) {
      options.put(pairs[at], pairs[at + 1]);
    }
    return NodeConfigLoader.load(options, Map.of());
  }

  @Test
  void command_isKeptButNeverShown() {
    NodeConfig config = load("exec", "serve --password=hunter2", "exec-env", "AUTH_KEY, B");

    assertThat(config.availability().exec())
        .contains(
            new ExecConfig(
                "serve --password=hunter2",
                Optional.empty(),
                Optional.empty(),
                Set.of("AUTH_KEY", "B"),
                Optional.empty(),
                false,
                Optional.empty(),
                Optional.of(new ExecProgram("serve"))));
    assertThat(config.options()).containsEntry("exec", "set");
    assertThat(config.toString()).doesNotContain("hunter2");
  }

  @Test
  void stopCommand_isNeverShown() {
    NodeConfig config = load("exec", "serve", "exec-stop", "halt --password=hunter2");

    assertThat(config.options()).containsEntry("exec-stop", "set");
    assertThat(config.toString()).doesNotContain("hunter2");
  }

  @Test
  void grace_dependsOnHealthUnlessItIsGiven() {
    ExecConfig usual = load("exec", "serve").availability().exec().orElseThrow();
    ExecConfig given =
        load("exec", "serve", "exec-grace", "9s").availability().exec().orElseThrow();

    assertThat(usual.grace(true)).hasSeconds(30);
    assertThat(usual.grace(false)).hasSeconds(5);
    assertThat(given.grace(true)).isEqualTo(given.grace(false)).hasSeconds(9);
  }

  @Test
  void badValues_areAllReported() {
    assertThatThrownBy(() -> load("exec", " ", "exec-grace", "2h", "exec-env", "A=1"))
        .hasMessageContainingAll("must be a command line", "at most 1h", "names of variables");
  }

  @Test
  void refusedCommand_isNotRepeated() {
    assertThatThrownBy(() -> load("exec", "serve --password=hunter2", "witness", "true"))
        .hasMessageContaining("exec")
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void listInFile_isRefused(@TempDir Path folder) throws IOException {
    Path file = Files.writeString(folder.resolve("marmot.yaml"), "exec: [gitea, web]");

    assertThatThrownBy(() -> ConfigFile.read(file, name -> "")).hasMessageContaining("not a list");
  }

  @ParameterizedTest
  @CsvSource({
    "not-installed serve, true",
    "exec ./not-installed, true",
    "sh -c true, false",
    "/bin/sh, false",
    "cd /srv && ./app, false",
    "A=1 app, false",
    "exec -a app sh, false",
    "serve () { true; }, false"
  })
  void missingProgram_isReportedOnlyWhenCertain(String command, boolean missing) {
    assertThat(ExecProgram.of(command).filter(ExecProgram::isMissing).isPresent())
        .isEqualTo(missing);
  }
}
