package dev.marmot.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.common.trust.Users;
import dev.marmot.node.config.ConfigFile;
import dev.marmot.node.config.InvalidConfigException;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.sqlite.schema.SqlTokens;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Texts from outside, damaged at random. What other nodes send: {@code UnusualEntriesTest}. */
class FuzzTest {
  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }

  @Test
  void configuration(@TempDir Path directory) throws Exception {
    String good =
        """
        node-id: 1
        db-path: &file /srv/a.db
        raft-path: *file
        bootstrap:
          - 1@alpha:8610
          - "2@[fd00::2]:8610"
        exclude: [sessions, "cache_[a-z]*"]
        verify-every: 999999h
        otlp-url: http://localhost:4318/v1/metrics
        tls-name: node-{id}.shop
        insecure: true
        """;
    Mutations.of(
        bytes(good),
        InvalidConfigException.class,
        input ->
            NodeConfigLoader.load(
                ConfigFile.read(Files.write(directory.resolve("c.yaml"), input), name -> ""),
                Map.of()));
  }

  @Test
  void configurationThatHoldsItself_orIsNestedWithoutEnd_isRefused(@TempDir Path directory) {
    for (String text : List.of("exclude: &a [[*a]]", "exclude: " + "[".repeat(20_000))) {
      assertThatThrownBy(
              () ->
                  ConfigFile.read(Files.writeString(directory.resolve("c.yaml"), text), name -> ""))
          .isInstanceOf(InvalidConfigException.class);
    }
  }

  @Test
  void bootstrapLists() throws Exception {
    Mutations.of(
        bytes("1@10.0.0.1:8610,2@db-2.example:8610,2147483647@[fd00::3%eth0]:65535"),
        InvalidConfigException.class,
        input ->
            NodeConfigLoader.load(
                Map.of(
                    "node-id",
                    "1",
                    "db-path",
                    "a.db",
                    "insecure",
                    "true",
                    "bootstrap",
                    text(input)),
                Map.of()));
  }

  @Test
  void usersFiles() throws Exception {
    Mutations.of(
        bytes("# people\r\nann:admin:$2b$11$" + "a".repeat(53) + "\nbob:viewer:\n"),
        IllegalArgumentException.class,
        input -> Users.parse(text(input)));
  }

  @Test
  void sql_isCutIntoTokensThatFollowEachOther() throws Exception {
    Mutations.of(
        bytes("CREATE TABLE \"a\"\"b\"([c] /* d */ DEFAULT 'e''f', -- g\n`h` CHECK(h>1))"),
        IOException.class,
        input -> {
          int end = 0;
          for (SqlTokens.Token token : SqlTokens.of(text(input))) {
            assertThat(token.start()).isBetween(end, token.end() - 1);
            end = token.end();
          }
          assertThat(end).isLessThanOrEqualTo(text(input).length());
        });
  }
}
