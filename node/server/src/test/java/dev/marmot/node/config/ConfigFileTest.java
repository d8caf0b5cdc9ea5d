package dev.marmot.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.common.trust.SecretText;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The configuration file, and the files that it names, as people and their editors write them. */
class ConfigFileTest {
  private static final String START = "node-id: 1\ndb-path: shop.db\n";
  private static final String SECRET = "0123456789abcdef0123456789abcdef";

  @TempDir private Path directory;

  private NodeConfig load(byte[] content) throws IOException {
    Path file = Files.write(directory.resolve("marmot.yaml"), content);
    return NodeConfigLoader.load(ConfigFile.read(file, name -> ""), Map.of());
  }

  private NodeConfig load(String lines) throws IOException {
    return load((START + lines).getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void values_takeEveryFormOfTheirKind() throws IOException {
    NodeConfig written =
        load(
            """
            feed: True
            feed-max-size: 500 MB
            feed-max-age: 2w
            max-row-bytes: 16MiB
            inline-limit: 8k
            max-conflict-archive-mb: 2GiB
            max-apply-millis: 0.25s
            apply-wait-millis: 0ms
            max-change-set-rows: 30,000
            verify-every: off
            replicate-schema: true
            enable-snapshot: no
            exclude: []
            load-extension:
            """);
    NodeConfig plain =
        load(
            """
            max-row-bytes: 16777216
            inline-limit: 8192
            max-apply-millis: 250
            apply-wait-millis: 0
            max-change-set-rows: 30000
            verify-every: 0
            """);

    assertThat(written.replication()).isEqualTo(plain.replication());
    assertThat(written.retained().conflictBytes()).isEqualTo(2L << 30);
    assertThat(written.feed()).asString().startsWith("[true, 500000000, " + Duration.ofDays(14));
  }

  @Test
  void witness_needsNoDatabase_howeverItIsWritten() {
    Map<String, String> options =
        Map.of(
            "node-id",
            "1",
            "witness",
            "Yes",
            "adopt",
            "No",
            "raft-path",
            directory.toString(),
            "bootstrap",
            "1@localhost:1,2@localhost:2");
    assertThat(NodeConfigLoader.load(options, Map.of()).witness()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void encodings_meanTheSame(Charset charset) throws IOException {
    for (String mark : List.of("", "\uFEFF")) {
      Path secret =
          Files.write(directory.resolve("secret"), (mark + SECRET + "\r\n").getBytes(charset));
      Path users =
          Files.write(directory.resolve("users"), (mark + "ann:admin:\r\n").getBytes(charset));
      String text = mark + START + "exclude: größe\nusers-file: " + users + "\n";

      NodeConfig config = load(text.replace("\n", "\r\n").getBytes(charset));

      assertThat(config.replication().excluded().globs()).containsExactly("größe");
      assertThat(config.pane().users().orElseThrow().get().named("ann")).isPresent();
      assertThat(SecretText.watch(secret).get())
          .containsExactly(SECRET.getBytes(StandardCharsets.UTF_8));
    }
  }

  @Test
  void secret_thatOnlyStartsLikeUtf16_staysTheSame() throws IOException {
    byte[] secret = ("a\0" + SECRET + SECRET).getBytes(StandardCharsets.UTF_8);
    assertThat(SecretText.watch(Files.write(directory.resolve("secret"), secret)).get())
        .containsExactly(secret);
  }

  @Test
  void latin1_isIgnoredInAComment_andRefusedInAValue() throws IOException {
    assertThat(load((START + "# Größe\n").getBytes(StandardCharsets.ISO_8859_1)).self().value())
        .isOne();
    assertThatThrownBy(
            () -> load((START + "exclude: größe\n").getBytes(StandardCharsets.ISO_8859_1)))
        .hasMessageContainingAll("exclude: has bytes that are not UTF-8", "line 3");
  }

  @Test
  void endlessFile_hitsTheLimit() {
    assertThatThrownBy(() -> ConfigFile.read(Path.of("/dev/zero"), name -> ""))
        .hasMessageContaining("larger than the limit of 1 MiB");
  }

  static Stream<List<String>> mistakes() {
    return Stream.of(
        List.of("exclude: [*_cache]", "line 3, column 11", "put the value in quotes"),
        List.of("exclude: *", "line 3", "put the value in quotes"),
        List.of("node-id: 2", "line 3", "duplicate key node-id"),
        List.of("exclude:\n\t- a", "line 4", "tab"),
        List.of("exclude: [a, b\nshards: 2", "line 3", "bracket is not closed"),
        List.of("exec: 'app --token s3cret\nshards: 2", "line 3", "quote is not closed"),
        List.of("raft-path: \"C:\\data\"", "line 3", "backslash"),
        List.of("shards:2\nfeed: true", "line 3", "space after the colon"),
        List.of("  shards: 2", "line 3", "unexpected colon"),
        List.of("bind: [::1]:8610", "line 3", "in quotes"),
        List.of("shards:\u00A02\nfeed: true", "line 3", "no-break space"),
        List.of("cluster: @shop", "line 3", "needs quotes"),
        List.of("cluster: !shop a", "line 3", "needs quotes"),
        List.of("---\nshards: 2", "line 3", "second document"),
        List.of("cluster: a\033", "line 3", "U+001B"),
        List.of("feed:\n  size: 1", "line 3", "not a section"),
        List.of("\npassword: s3cret", "line 4", "is not an option"));
  }

  @ParameterizedTest
  @MethodSource("mistakes")
  void mistake_isReportedWithLineAndCause(List<String> mistake) {
    assertThatThrownBy(() -> load(mistake.get(0) + "\n"))
        .hasMessageContainingAll(mistake.get(1), mistake.get(2))
        .hasMessageNotContaining("s3cret");
  }
}
