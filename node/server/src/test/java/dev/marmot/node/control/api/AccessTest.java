package dev.marmot.node.control.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.marmot.node.common.calls.Faults;
import dev.marmot.node.common.trust.Guesses;
import dev.marmot.node.common.trust.Role;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.ControlGrpc;
import io.grpc.MethodDescriptor;
import io.vertx.core.net.HostAndPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AccessTest {
  private static final String AWAY = "192.0.2.7";
  private static final String MOVE = "/api/v1/move";
  private static final String STATUS = "/api/v1/status";

  private final Sessions sessions = new Sessions();
  private final Access open = access(AuthKey.NONE);
  private final Access keyed = access(AuthKey.of("s3cret"));

  private Access access(AuthKey key) {
    return new Access(new PaneConfig(new Address("localhost", 1), key), sessions, Runnable::run);
  }

  private static Caller caller(String remote, String host, Map<String, String> headers) {
    return new Caller(
        new InetSocketAddress(remote, 0).getAddress(),
        HostAndPort.create(host, 6010),
        headers::get,
        headers.get("Cookie"),
        List.of());
  }

  /** Who was let in, or the kind of the refusal. */
  private static String answer(Access access, Caller caller, String path) {
    return access
        .admit(caller, path, path.equals(MOVE))
        .handle(
            (visitor, refusal) ->
                refusal == null ? visitor.name() : Faults.of(refusal).kind().name())
        .join();
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1, localhost, (this machine)",
    "::1, ::1, (this machine)",
    "::1, [0:0:0:0:0:0:0:1], (this machine)",
    "192.0.2.7, localhost, FORBIDDEN",
    "127.0.0.1, rebound.example, FORBIDDEN",
    "127.0.0.1, 127.0.0.1.example, FORBIDDEN",
    "::1, [fd00::1], FORBIDDEN"
  })
  void withoutKey_onlyLoopbackIsAnswered_underItsOwnName(
      String remote, String host, String answer) {
    assertThat(answer(open, caller(remote, host, Map.of()), MOVE)).isEqualTo(answer);
  }

  @Test
  void health_isForEverybody_onlyWithAKey() {
    keyed.checkPlace(caller(AWAY, "db-1", Map.of()));
    ControlException refusal =
        catchThrowableOfType(
            ControlException.class, () -> open.checkPlace(caller(AWAY, "db-1", Map.of())));
    assertThat(refusal).hasMessageContainingAll(AWAY, "AUTH_KEY");
    assertThat(refusal.kind()).isEqualTo(Kind.FORBIDDEN);
  }

  @ParameterizedTest
  @CsvSource({
    "s3cret, (AUTH_KEY)",
    "Bearer s3cret, (AUTH_KEY)",
    "S3cret, UNAUTHENTICATED",
    "Bearer s3cre, UNAUTHENTICATED",
    "Basic s3cret, UNAUTHENTICATED",
    "Basic Og==, UNAUTHENTICATED",
    "'', UNAUTHENTICATED"
  })
  void withKey_everywhereIsAnsweredThatHasIt(String given, String answer) {
    for (String remote : List.of(AWAY, "127.0.0.1")) {
      assertThat(answer(keyed, caller(remote, "localhost", Map.of("Authorization", given)), MOVE))
          .isEqualTo(answer);
      assertThat(answer(keyed, caller(remote, "localhost", Map.of()), STATUS))
          .isEqualTo("UNAUTHENTICATED");
    }
  }

  @Test
  void browserThatLoggedIn_changesThingsFromOurPageOnly() {
    Sessions.Login login = sessions.begin(Visitor.KEY);
    Map<String, String> headers = new HashMap<>(Map.of("Cookie", login.token().reveal()));
    Caller browser = caller(AWAY, "db-1", headers);
    assertThat(answer(keyed, browser, STATUS)).isEqualTo("(AUTH_KEY)");
    assertThat(answer(keyed, browser, MOVE)).isEqualTo("UNAUTHENTICATED");
    headers.put(Access.CSRF_HEADER, login.csrf().reveal());
    headers.put("Origin", "http://db-1:6010");
    assertThat(answer(keyed, browser, MOVE)).isEqualTo("(AUTH_KEY)");
    headers.put("Origin", "http://db-1:8080");
    assertThat(answer(keyed, browser, MOVE)).isEqualTo("FORBIDDEN");
  }

  @Test
  void anotherPageOfThisMachine_changesNothing_andHasNoBackupMade() {
    assertThat(
            answer(
                open, caller("::1", "localhost", Map.of("Origin", "http://localhost:8080")), MOVE))
        .isEqualTo("FORBIDDEN");
    assertThat(
            answer(
                open,
                caller("::1", "localhost", Map.of("Sec-Fetch-Site", "cross-site")),
                "/api/v1/snapshot"))
        .isEqualTo("FORBIDDEN");
  }

  @Test
  void viewers_changeNothing_andBothPathsOfACallNeedTheSameRole() {
    for (MethodDescriptor<?, ?> method : ControlGrpc.getServiceDescriptor().getMethods()) {
      DeclaredCall call = DeclaredCall.of(method);
      Role needed = Permissions.needed(call.path());
      assertThat(Permissions.needed("/" + method.getFullMethodName())).isEqualTo(needed);
      assertThat(call.changesState() && needed == Role.VIEWER).as(call.name()).isFalse();
    }
    assertThat(Permissions.needed("/api/v1/status/../snapshot")).isEqualTo(Role.ADMIN);
  }

  @Test
  void guesses_areFewForEachNetwork_andARightOneBuysNoMore() {
    AtomicLong clock = new AtomicLong();
    Guesses guesses = new Guesses(clock::get);
    IntFunction<InetAddress> machine = i -> new InetSocketAddress("fd00::" + i, 0).getAddress();
    for (int i = 0; i < 10; i++) {
      assertThat(guesses.take(machine.apply(i))).isTrue();
      guesses.giveBack(machine.apply(i));
      assertThat(guesses.take(machine.apply(i))).isTrue();
    }
    assertThat(guesses.take(machine.apply(99))).isFalse();
    assertThat(guesses.take(InetAddress.getLoopbackAddress())).isTrue();
    clock.addAndGet(Guesses.EACH.toNanos());
    assertThat(guesses.take(machine.apply(1))).isTrue();
    assertThat(guesses.take(machine.apply(1))).isFalse();
  }
}
