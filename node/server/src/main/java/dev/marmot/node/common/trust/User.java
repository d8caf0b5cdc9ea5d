package dev.marmot.node.common.trust;

import at.favre.lib.crypto.bcrypt.BCrypt;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * Somebody who may use the control pane. Immutable.
 *
 * @param hash of the password, by bcrypt; empty for one who has a client certificate only
 */
public record User(String name, Role role, String hash) {
  private static final int COST = 11;
  private static final int LEAST_LENGTH = 10;

  /** What bcrypt reads. */
  private static final int MOST_BYTES = 72;

  /** No password has this hash, and finding that out takes as long as with any other. */
  private static final String NO_PASSWORD = "$2b$" + COST + "$" + ".".repeat(53);

  public User {
    checkName(name);
    if (!hash.matches("|\\$2[aby]\\$(0[4-9]|1[0-6])\\$[./A-Za-z0-9]{53}")) {
      throw new IllegalArgumentException("the hash must be a bcrypt hash, with a cost of 4 to 16");
    }
  }

  static void checkName(String name) {
    if (!name.matches("[A-Za-z0-9][A-Za-z0-9._@-]{0,63}")) {
      throw new IllegalArgumentException("the name must be 1 to 64 letters, digits, or . _ @ -");
    }
  }

  /**
   * One with a password.
   *
   * @throws IllegalArgumentException when name or password cannot be used; says why
   */
  public static User withPassword(String name, Role role, String password) {
    if (password.length() < LEAST_LENGTH || bytes(password).length > MOST_BYTES) {
      throw new IllegalArgumentException(
          "the password must have at least %d characters and at most %d bytes"
              .formatted(LEAST_LENGTH, MOST_BYTES));
    }
    return new User(
        name,
        role,
        BCrypt.with(BCrypt.Version.VERSION_2B).hashToString(COST, password.toCharArray()));
  }

  /** Whether a user has a password. Takes some tenths of a second, also where there is no user. */
  public static boolean hasPassword(Optional<User> user, String password) {
    String hash = user.map(User::hash).filter(one -> !one.isEmpty()).orElse(NO_PASSWORD);
    return bytes(password).length <= MOST_BYTES
        && BCrypt.verifyer().verify(bytes(password), bytes(hash)).verified;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public String toString() {
    return name; // never the hash
  }
}
