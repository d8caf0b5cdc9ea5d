package dev.marmot.node.control.api;

import com.google.common.hash.Hashing;
import dev.marmot.node.common.trust.Guesses;
import dev.marmot.node.common.trust.User;
import dev.marmot.node.common.trust.Users;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Finds out whose key or password was given. Thread-safe. */
final class Passwords {
  private static final String BEARER = "(?i)^Bearer +";
  private static final String BASIC = "Basic ";

  private final AuthKey key;
  private final Supplier<Users> users;
  private final Executor hashing;
  private final Guesses guesses = new Guesses(System::nanoTime);

  /** By name, a quick hash of the password that was right last: scripts ask again and again. */
  private final Map<String, byte[]> right = new ConcurrentHashMap<>();

  /**
   * Knows nobody yet.
   *
   * @param hashing where the slow hash is computed; it may refuse
   */
  Passwords(AuthKey key, Supplier<Users> users, Executor hashing) {
    this.key = key;
    this.users = users;
    this.hashing = hashing;
  }

  /**
   * Who sends this header Authorization: the key, alone as in the first Marmot or behind {@code
   * Bearer}, or name and password (RFC 7617). Fails with a {@link ControlException}.
   */
  CompletableFuture<Visitor> identify(InetAddress from, String authorization) {
    if (!guesses.take(from)) {
      throw new ControlException(
          Kind.BUSY,
          "cannot answer %s: too many wrong keys or passwords came from there; wait for %d s"
              .formatted(from.getHostAddress(), Guesses.EACH.toSeconds()));
    }
    return whose(authorization)
        .thenApply(
            found -> {
              if (found.isEmpty()) {
                // Not the name: people type their password there.
                new Audit("(stranger)", from).log("log in", "refused");
                throw new ControlException(
                    Kind.UNAUTHENTICATED,
                    "cannot answer: the header Authorization is not this node's AUTH_KEY, nor the"
                        + " password of a user; "
                        + Access.ADVICE);
              }
              guesses.giveBack(from);
              return found.get();
            });
  }

  private CompletableFuture<Optional<Visitor>> whose(String authorization) {
    if (key.matches(authorization) || key.matches(authorization.replaceFirst(BEARER, ""))) {
      return CompletableFuture.completedFuture(Optional.of(Visitor.KEY));
    }
    String[] basic = basic(authorization).split(":", 2);
    if (basic.length < 2) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    String password = basic[1];
    if (basic[0].isEmpty()) { // the form of the page, without a name
      return CompletableFuture.completedFuture(
          Optional.of(Visitor.KEY).filter(any -> key.matches(password)));
    }
    Optional<User> user = users.get().named(basic[0]);
    byte[] quick = digest(user.map(User::hash).orElse("") + ":" + password);
    if (MessageDigest.isEqual(quick, right.get(basic[0]))) {
      return CompletableFuture.completedFuture(user.map(Visitor::of));
    }
    return CompletableFuture.supplyAsync(
        () -> {
          if (!User.hasPassword(user, password)) {
            return Optional.empty();
          }
          right.put(basic[0], quick);
          return user.map(Visitor::of);
        },
        hashing);
  }

  /** Name and password with a colon between them; empty where the header is something else. */
  private static String basic(String authorization) {
    try {
      return authorization.regionMatches(true, 0, BASIC, 0, BASIC.length())
          ? new String(
              Base64.getDecoder().decode(authorization.substring(BASIC.length()).strip()),
              StandardCharsets.UTF_8)
          : "";
    } catch (IllegalArgumentException e) {
      return ""; // it is refused as any other wrong guess
    }
  }

  private static byte[] digest(String text) {
    return Hashing.sha256().hashString(text, StandardCharsets.UTF_8).asBytes();
  }
}
