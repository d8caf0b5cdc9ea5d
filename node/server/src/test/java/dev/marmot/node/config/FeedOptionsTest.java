package dev.marmot.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.feed.sink.SinkSpec;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The options of feed, store and discovery. */
final class FeedOptionsTest {
  private static NodeConfig load(String... pairs) {
    Map<String, String> options =
        new HashMap<>(Map.of("node-id", "from-hostname", "db-path", "a.db", "insecure", "true"));
    for (int i = 0; i < pairs.length; i += 2) {
      options.put(pairs[i], pairs[i + 1]);
    }
    return NodeConfigLoader.load(options, Map.of("HOSTNAME", "shop2-11.rack3.example.org"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
    sink | a kafka://host | must have a URL that begins with
    sink | a file:here | whole path
    sink | a file:/x table=t | table: is not an option
    sink | a file:/x rotate-size=1 | rotate-size: must be a size
    sink | a file:/x omit=mail | with their table
    sink | a file:/x hash=t.mail | MARMOT_SINK_A_HASH_KEY
    sink | a file:/x,a file:/y | a unique name
    sink | a nats://me:secret@host | MARMOT_SINK_A_SECRET
    sink | a nats://host subject=a.> | subject: must be
          sink | a nats://host ca=/x | ca: needs a URL that begins with tls://
          sink | a https://host ca=/missing.pem | /missing.pem is not
          sink | a https://my_app/ | no underscore
    snapshot-store | ftp://host/x | must be a directory
    snapshot-store | s3://b/x?secret_access_key=1 | must have no secret
    snapshot-every | 6h | needs snapshot-store
    enable-snapshot | true | needs snapshot-store
    bootstrap | srv:ldap://host/x | must be one of
    """)
  void wrongOption_isRefused(String option, String value, String words) {
    assertThatThrownBy(() -> load(option, value))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining(words);
  }

  @Test
  void optionsOfTheMarmotOnNats_makeASink() {
    NodeConfig config =
        load(
            "sink",
            "a file:/x tables=t,u,b file:/y",
            "nats-url",
            "nats://a:1, nats://b:2",
            "subject-prefix",
            "log",
            "stream-prefix",
            "changes",
            "log-replicas",
            "3",
            "seq-map-path",
            "x");
    assertThat(config.feed().sinks())
        .map(SinkSpec::target)
        .containsExactly(
            "file:/x tables=t,u",
            "file:/y",
            "nats://a:1,b:2 from=now replicas=3 stream=changes subject=log.{table}");
    assertThat(config.notes())
        .anyMatch(note -> note.contains("do not replicate through NATS"))
        .anyMatch(note -> note.contains("seq-map-path"));
  }

  @Test
  void pod_knowsItsNumber_andWhereToLook() {
    NodeConfig config = load("bootstrap", "dns:shop:9000");
    assertThat(config.self().value()).isEqualTo(12);
    assertThat(config.raft().search()).contains(new Search(Search.Way.DNS, "shop", 9000, 3));
    assertThat(load("join", "dns:8610", "advertise", "me:8610").raft().join())
        .contains(new Address("dns", 8610));
  }

  @Test
  void fileUrl_mayHaveBlanksAndNonAsciiLetters(@TempDir Path directory) throws IOException {
    Files.createDirectory(Path.of(URI.create(directory.toUri() + "gr%C3%B6%C3%9Fe%20a")));

    Archive archive =
        FeedOptions.archive(directory.toUri() + "größe a", Optional.empty(), Map.of());

    archive.store().checkUnused(); // throws for any other directory
  }
}
