package dev.marmot.node.control.cli;

import dev.marmot.node.NodeLauncher;
import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.KeyedCertificate;
import dev.marmot.node.common.trust.SystemAuthorities;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.control.api.ClientTls;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** What the commands see of the world; both outputs are {@link SafeWriter}s. Immutable. */
record Environment(
    PrintWriter out,
    PrintWriter err,
    Map<String, String> variables,
    NodeLauncher launcher,
    Consumer<Path> cleanup) {
  Environment {
    out = SafeWriter.of(out);
    err = SafeWriter.of(err);
  }

  Environment with(String name, String value) {
    Map<String, String> more = new HashMap<>(variables);
    more.put(name, value);
    return new Environment(out, err, more, launcher, cleanup);
  }

  AuthKey authKey() {
    return AuthKey.of(variables.getOrDefault("AUTH_KEY", ""));
  }

  /** What a command sends to a pane to say who it is. */
  AuthKey authorization() {
    return variable("MARMOT_USER")
        .map(user -> user + ":" + variable("MARMOT_PASSWORD").orElse(""))
        .map(both -> Base64.getEncoder().encodeToString(both.getBytes(StandardCharsets.UTF_8)))
        .map(both -> AuthKey.of("Basic " + both))
        .orElseGet(this::authKey);
  }

  /** Throws {@link IllegalArgumentException} when a file cannot be used. */
  ClientTls clientTls(String host, Optional<Path> defaultAuthority) {
    SystemAuthorities.install(variables);
    return new ClientTls(
        variable("MARMOT_PANE_CA")
            .map(Path::of)
            .or(() -> defaultAuthority)
            .map(file -> Authorities.watch(file).get().forServer(host)),
        variable("MARMOT_CLIENT_CERT")
            .map(file -> KeyedCertificate.watch(Path.of(file), clientKey()).get()));
  }

  private Path clientKey() {
    return Path.of(
        variable("MARMOT_CLIENT_KEY")
            .orElseThrow(
                () -> new IllegalArgumentException("MARMOT_CLIENT_CERT needs MARMOT_CLIENT_KEY")));
  }

  /** Where a person reads; empty for files and pipes. The launcher says it. */
  Optional<Terminal> terminal() {
    return variable("MARMOT_COLUMNS")
        .filter(width -> width.matches("[1-9][0-9]{1,3}"))
        .map(width -> new Terminal(Integer.parseInt(width)));
  }

  Optional<String> variable(String name) {
    return Optional.ofNullable(variables.get(name)).filter(value -> !value.isEmpty());
  }
}
