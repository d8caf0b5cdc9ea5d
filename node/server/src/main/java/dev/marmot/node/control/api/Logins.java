package dev.marmot.node.control.api;

import dev.marmot.node.control.api.Sessions.Login;
import io.vertx.core.http.Cookie;
import io.vertx.core.http.CookieSameSite;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.Optional;

/**
 * Where a browser exchanges its password for a cookie, asks who it is, and logs out. Immutable.
 *
 * @param cookieName browsers send a cookie to all ports of a host, where other nodes may be
 */
record Logins(Sessions sessions, String cookieName) {
  /** Answers somebody who was let in, if the request is one of these. */
  boolean handle(HttpServerRequest request, Caller caller, Visitor visitor) {
    Optional<Login> login = sessions.find(caller.session());
    Audit audit = new Audit(visitor.name(), caller.remote());
    switch (request.method() + " " + request.path()) {
      case "POST /login" -> {
        if (caller.header("Authorization").isEmpty()) { // else a session could last for ever
          HttpApi.refuse(request, 400, "cannot log in without the header Authorization");
          return true;
        }
        login.ifPresent(sessions::end); // its cookie is replaced, so no logout could end it
        audit.log("log in", "done");
        answer(request, sessions.begin(visitor).token().reveal(), Sessions.LASTS);
      }
      case "POST /logout" -> {
        login.ifPresent(sessions::end);
        audit.log("log out", "done");
        answer(request, "", Duration.ZERO);
      }
      case "GET /api/v1/session" ->
          HttpApi.send(
              request,
              new JsonObject()
                  .put("user", visitor.name())
                  .put("role", visitor.role().toString())
                  .put("csrfToken", login.map(one -> one.csrf().reveal()).orElse("")));
      default -> {
        return false;
      }
    }
    return true;
  }

  /** No script can read the cookie, and no other site can have a browser send it. */
  private void answer(HttpServerRequest request, String token, Duration lasts) {
    Cookie cookie =
        Cookie.cookie(cookieName, token)
            .setHttpOnly(true)
            .setSecure(request.isSSL())
            .setSameSite(CookieSameSite.STRICT)
            .setPath("/")
            .setMaxAge(lasts.toSeconds());
    var unused = request.response().addCookie(cookie).setStatusCode(204).end();
  }
}
