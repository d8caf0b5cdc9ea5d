package dev.marmot.node.control.api;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.node.config.AuthKey;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Browsers that have logged in: from then on each proves it by a cookie. Thread-safe. */
final class Sessions {
  static final Duration LASTS = Duration.ofHours(12);

  private static final int TOKEN_BYTES = 32;
  private static final int MOST_OF_ONE = 100;

  @GuardedBy("this")
  private final List<Login> oldestFirst = new ArrayList<>();

  private final LongSupplier nanos;

  Sessions() {
    this(System::nanoTime);
  }

  Sessions(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /**
   * One of them.
   *
   * @param token what its cookie holds
   * @param csrf what the page sends with each change; no other site can know it
   */
  record Login(Visitor visitor, AuthKey token, AuthKey csrf, long endNanos) {}

  /** Who logs in without end loses his own sessions only. */
  synchronized Login begin(Visitor visitor) {
    List<Login> own = oldestFirst.stream().filter(one -> one.visitor().equals(visitor)).toList();
    if (own.size() >= MOST_OF_ONE) {
      end(own.get(0));
    }
    Login login = new Login(visitor, draw(), draw(), nanos.getAsLong() + LASTS.toNanos());
    oldestFirst.add(login);
    return login;
  }

  private static AuthKey draw() {
    byte[] token = new byte[TOKEN_BYTES];
    new SecureRandom().nextBytes(token);
    return AuthKey.of(HexFormat.of().formatHex(token));
  }

  synchronized Optional<Login> find(@Nullable String token) {
    oldestFirst.removeIf(login -> login.endNanos() - nanos.getAsLong() < 0);
    return oldestFirst.stream()
        .filter(login -> token != null && login.token().matches(token))
        .findFirst();
  }

  synchronized void end(Login login) {
    oldestFirst.remove(login);
  }
}
