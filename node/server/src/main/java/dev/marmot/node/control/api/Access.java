package dev.marmot.node.control.api;

import dev.marmot.node.common.trust.Role;
import dev.marmot.node.common.trust.Users;
import dev.marmot.node.common.trust.Watched;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.api.Sessions.Login;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;

/**
 * Who may ask. With a key or users: whoever proves to be one of them. Without: this machine only,
 * and not a web page that a browser on this machine happens to show. Thread-safe; refusals are
 * {@link ControlException}s.
 */
final class Access {
  /** How to authenticate, as HTTP says it in a 401. */
  static final String CHALLENGE = "Bearer realm=\"marmot control pane\"";

  static final String ADVICE =
      "set AUTH_KEY to the node's, or MARMOT_USER and MARMOT_PASSWORD; after marmot init or join, run the command as the node's user";
  static final String CSRF_HEADER = "X-CSRF-Token";

  private final PaneConfig config;
  private final Sessions sessions;
  private final Passwords passwords;

  Access(PaneConfig config, Sessions sessions, Executor hashing) {
    this.config = config;
    this.sessions = sessions;
    this.passwords = new Passwords(config.authKey(), this::users, hashing);
  }

  private Users users() {
    return config.users().map(Watched::get).orElse(Users.NONE);
  }

  /** Refuses who is not even answered what is open to all. */
  void checkPlace(Caller caller) {
    if (!config.asksWho() && !caller.remote().isLoopbackAddress()) {
      throw new ControlException(
          Kind.FORBIDDEN,
          "cannot answer "
              + caller.remote().getHostAddress()
              + ": AUTH_KEY is not set, so the control API answers on loopback only; set AUTH_KEY"
              + " for the node and the client");
    }
    if (!config.asksWho() && !caller.namesLoopbackOnly()) {
      throw new ControlException(
          Kind.FORBIDDEN,
          "cannot answer a request for host "
              + caller.authority()
              + caller.header("Origin").map(" from the origin "::concat).orElse("")
              + ": AUTH_KEY is not set; use localhost, or set AUTH_KEY");
    }
  }

  /**
   * Who it is, if he may ask for this path; else it fails.
   *
   * @param changes whether the request is anything but a GET
   */
  CompletableFuture<Visitor> admit(Caller caller, String path, boolean changes) {
    return CompletableFuture.completedFuture(caller)
        .thenCompose(same -> identify(caller, changes, Permissions.needed(path)))
        .thenApply(
            visitor -> {
              Role needed = Permissions.needed(path);
              if (!visitor.role().includes(needed)) {
                new Audit(visitor.name(), caller.remote()).log(path, "refused");
                throw new ControlException(
                    Kind.FORBIDDEN,
                    "cannot answer %s: that needs the role %s, and %s is %s; ask an admin"
                        .formatted(path, needed, visitor.name(), visitor.role()));
              }
              return visitor;
            });
  }

  private CompletableFuture<Visitor> identify(Caller caller, boolean changes, Role needed) {
    checkPlace(caller);
    // Another site cannot read a backup that it has a browser ask for, but it could fill the disk.
    if (caller.isCrossSite() && (changes || needed != Role.VIEWER)) {
      throw new ControlException(
          Kind.FORBIDDEN, "cannot answer a request from another site; use the web UI of this node");
    }
    if (!config.asksWho()) {
      return CompletableFuture.completedFuture(Visitor.LOCAL);
    }
    Optional<String> authorization = caller.header("Authorization");
    if (authorization.isPresent()) {
      return passwords.identify(caller.remote(), authorization.get());
    }
    return CompletableFuture.completedFuture(
        sessions
            .find(caller.session())
            .filter(
                login ->
                    !changes
                        || caller.header(CSRF_HEADER).filter(login.csrf()::matches).isPresent())
            .map(Login::visitor)
            .filter(this::stands)
            .or(() -> certified(caller.certificates()))
            .orElseThrow(
                () ->
                    new ControlException(
                        Kind.UNAUTHENTICATED,
                        "cannot answer without the header Authorization; " + ADVICE)));
  }

  /**
   * Says whether an open stream may go on: its user is unchanged, and the login or certificate with
   * which it was opened still holds.
   */
  BooleanSupplier welcome(Caller caller, Visitor visitor) {
    String token = caller.session();
    List<X509Certificate> chain = caller.certificates();
    if (!config.asksWho() || caller.header("Authorization").isPresent()) {
      return () -> stands(visitor);
    }
    return () -> {
      try {
        return stands(visitor)
            && (sessions.find(token).map(Login::visitor).equals(Optional.of(visitor))
                || certified(chain).equals(Optional.of(visitor)));
      } catch (ControlException refusedCertificate) {
        return false;
      }
    };
  }

  /** Whether somebody who was let in is still a user, with the same role and password. */
  private boolean stands(Visitor visitor) {
    return visitor.user().map(users().all()::contains).orElse(true);
  }

  /** The user who is the common name of a certificate. A connection may outlast that. */
  private Optional<Visitor> certified(List<X509Certificate> chain) {
    if (chain.isEmpty() || config.clients().isEmpty()) {
      return Optional.empty();
    }
    try {
      config.clients().get().get().check(chain.toArray(X509Certificate[]::new));
      return new LdapName(chain.get(0).getSubjectX500Principal().getName())
          .getRdns().stream()
              .filter(part -> part.getType().equals("CN"))
              .findFirst()
              .flatMap(name -> users().named(name.getValue().toString()))
              .map(Visitor::of);
    } catch (CertificateException | InvalidNameException e) {
      throw new ControlException(Kind.UNAUTHENTICATED, "cannot answer: " + e.getMessage(), e);
    }
  }
}
