package dev.marmot.node.control.api;

import dev.marmot.node.common.trust.Role;
import dev.marmot.node.common.trust.User;
import java.util.Optional;

/**
 * Somebody whom the pane has let in. Immutable.
 *
 * @param name for the audit log
 * @param user the line of the users file as it was then; empty for who is none of them
 */
record Visitor(String name, Role role, Optional<User> user) {
  /** No user can have these names. */
  static final Visitor LOCAL = new Visitor("(this machine)", Role.ADMIN, Optional.empty());

  /** On loopback without credentials, and not known to be the node's user or root. */
  static final Visitor GUEST = new Visitor("(local guest)", Role.VIEWER, Optional.empty());

  static final Visitor DATABASE_OWNER =
      new Visitor("(database owner)", Role.VIEWER, Optional.empty());

  static final Visitor KEY = new Visitor("(AUTH_KEY)", Role.ADMIN, Optional.empty());

  static Visitor of(User user) {
    return new Visitor(user.name(), user.role(), Optional.of(user));
  }
}
