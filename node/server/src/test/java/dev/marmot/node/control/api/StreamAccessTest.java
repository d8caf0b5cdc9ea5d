package dev.marmot.node.control.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.common.trust.Role;
import dev.marmot.node.common.trust.User;
import dev.marmot.node.common.trust.Users;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.SaveSnapshotReply;
import dev.marmot.proto.v1.SaveSnapshotRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The server ends every open stream of a user who no longer has access. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class StreamAccessTest {
  private static final String PASSWORD = "a long password";
  private static final User ADA = User.withPassword("ada", Role.ADMIN, PASSWORD);
  private static final String BASIC =
      "Authorization: Basic "
          + Base64.getEncoder()
              .encodeToString(("ada:" + PASSWORD).getBytes(StandardCharsets.UTF_8));

  /** A sparse file, which the test could not read within its time limit. */
  private static final long BACKUP_BYTES = 1L << 40;

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"logout", "new login", "removal", "role", "password"})
  void streams_end(String cause) throws IOException {
    Path file = directory.resolve("users");
    Users.NONE.with(ADA).write(file);
    PaneConfig config =
        new PaneConfig(
            new Address("127.0.0.1", 0),
            AuthKey.NONE,
            Optional.of(Users.watch(file)),
            Optional.empty(),
            Optional.empty());
    try (PaneServer pane = PaneServer.open("n1", config, endlessStreams())) {
      String cookie = "Cookie: " + find(pane, "POST /login", BASIC, "set-cookie: ([^;]+)");
      List<InputStream> streams = new ArrayList<>();
      for (String path : List.of(StatusStream.PATH, ChangeStreams.PATH, BackupStream.PATH)) {
        streams.add(send(pane, "GET " + path, cookie));
        assertThat(streams.get(streams.size() - 1).readNBytes(12)).asString().endsWith("200");
      }

      switch (cause) {
        case "logout" -> find(pane, "POST /logout", cookie + "\r\n" + BASIC, " (204) ");
        case "new login" -> find(pane, "POST /login", cookie + "\r\n" + BASIC, " (204) ");
        case "removal" -> Users.NONE.write(file);
        case "role" -> Users.NONE.with(new User("ada", Role.VIEWER, ADA.hash())).write(file);
        default -> Users.NONE.with(User.withPassword("ada", Role.ADMIN, "another one")).write(file);
      }

      for (InputStream stream : streams) {
        try (stream) {
          assertThat(stream.skip(BACKUP_BYTES)).isLessThan(BACKUP_BYTES);
        }
      }
    }
  }

  @Test
  void expiredLogin_endsItsOwnStreamsOnly() {
    AtomicLong nanos = new AtomicLong();
    Sessions sessions = new Sessions(nanos::get);
    Access access =
        new Access(
            new PaneConfig(new Address("localhost", 1), AuthKey.of("key")),
            sessions,
            Runnable::run);
    BooleanSupplier earlier = access.welcome(browser(sessions), Visitor.KEY);
    nanos.set(Sessions.LASTS.toNanos());
    BooleanSupplier later = access.welcome(browser(sessions), Visitor.KEY);
    assertThat(earlier.getAsBoolean()).isTrue();

    nanos.incrementAndGet();

    assertThat(earlier.getAsBoolean()).isFalse();
    assertThat(later.getAsBoolean()).isTrue();
  }

  private static Caller browser(Sessions sessions) {
    String token = sessions.begin(Visitor.KEY).token().reveal();
    return new Caller(InetAddress.getLoopbackAddress(), null, name -> null, token, List.of());
  }

  private FakeControlPlane endlessStreams() {
    FakeControlPlane plane = new FakeControlPlane();
    plane.status = plane.status.toBuilder().setDatabase(directory + "/app.db").build();
    var unused = plane.handlers.atOnce(ControlGrpc.getSaveSnapshotMethod(), StreamAccessTest::save);
    plane.feed =
        batches -> {
          while (true) {
            batches.accept(List.of());
            Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(20));
          }
        };
    return plane;
  }

  private static SaveSnapshotReply save(SaveSnapshotRequest request) {
    try (RandomAccessFile backup = new RandomAccessFile(request.getFile(), "rw")) {
      backup.setLength(BACKUP_BYTES);
      return SaveSnapshotReply.getDefaultInstance();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The first group of a pattern that the answer must contain. */
  @CanIgnoreReturnValue
  private static String find(PaneServer pane, String request, String headers, String pattern)
      throws IOException {
    try (InputStream in = send(pane, request, headers)) {
      String answer = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      assertThat(answer).containsPattern(pattern);
      return answer.replaceFirst("(?s).*?" + pattern + ".*", "$1");
    }
  }

  /** Closing the stream closes its socket. */
  private static InputStream send(PaneServer pane, String request, String headers)
      throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), pane.port());
    socket
        .getOutputStream()
        .write(
            "%s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n%s\r\n\r\n"
                .formatted(request, headers)
                .getBytes(StandardCharsets.UTF_8));
    return socket.getInputStream();
  }
}
