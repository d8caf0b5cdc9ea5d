package dev.marmot.node.feed.sink;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpServer;
import dev.marmot.node.feed.event.ChangeEvent;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a sink confirms can be read. NATS is in scripts/check nats. */
final class SinkLossTest {
  @TempDir Path folder;

  private static ChangeSink sink(String definition) {
    return SinkSpec.parse(definition).create(new SinkContext("shop", "h/out/0/", Optional.empty()));
  }

  private static List<ChangeEvent> event(String json) {
    return List.of(
        new ChangeEvent(ChangeEvent.Kind.END, "1:1", 1, "h", "", 0, ByteString.copyFromUtf8(json)));
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      return files.sorted().toList();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"deleted", "replaced", "emptied"})
  void eventsAfterTheOpenFileWasTakenAway_areInTheDirectory(String how) throws Exception {
    try (ChangeSink sink = sink("out file:" + folder)) {
      sink.write(event("1"));
      Path open = files().get(0);
      if (!how.equals("emptied")) {
        Files.delete(open);
      }
      if (!how.equals("deleted")) {
        Files.writeString(open, "");
      }
      sink.write(event("2"));
    }
    List<String> lines = new ArrayList<>();
    for (Path file : files()) {
      lines.addAll(Files.readAllLines(file));
    }
    assertThat(lines).containsExactly("2");
  }

  @Test
  void webhookId_recursOnlyWithTheSameContent() throws Exception {
    List<String> ids = new CopyOnWriteArrayList<>();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        request -> {
          request.getRequestBody().readAllBytes();
          ids.add(request.getRequestHeaders().getFirst("webhook-id"));
          request.sendResponseHeaders(204, -1);
          request.close();
        });
    server.start();
    try {
      for (String json : List.of("1", "1", "2")) {
        try (ChangeSink sink = sink("out http://127.0.0.1:" + server.getAddress().getPort())) {
          sink.write(event(json));
        }
      }
    } finally {
      server.stop(0);
    }
    assertThat(ids.get(0)).isEqualTo(ids.get(1)).isNotEqualTo(ids.get(2));
  }
}
