package dev.marmot.node.config;

import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.KeyedCertificate;
import dev.marmot.node.common.trust.NodeName;
import dev.marmot.node.common.trust.NodeTls;
import dev.marmot.node.common.trust.SecretText;
import dev.marmot.node.common.trust.SharedSecret;
import dev.marmot.node.common.trust.Users;
import dev.marmot.node.common.trust.Watched;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.file.db.PrivateFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads the options that keep strangers out, and their files. Confined to one thread. */
final class SecurityOptions {
  private final ConfigValues values;
  private final Map<String, String> environment;

  private final List<String> notes = new ArrayList<>();

  SecurityOptions(ConfigValues values, Map<String, String> environment) {

    this.values = values;
    this.environment = environment;
  }

  PeerSecurity peers(Optional<NodeId> self, Address bind) {
    int before = values.faults().size();
    boolean insecure = values.flag("insecure", false);
    PeerSecurity security =
        new PeerSecurity(self.flatMap(this::tls), secret().map(SharedSecret::new), insecure);
    boolean open = !insecure && !security.trust().asksForProof();
    boolean exposed = open && !bind.isLoopback();
    if (exposed && self.isPresent() && values.faults().size() == before) {
      values.fault(
          "bind",
          "any client that reaches this address could read and change every row; give tls-cert,"
              + " tls-key and tls-ca (see `marmot certs`) or cluster-secret-file, or insecure in"
              + " a network that you trust",
          bind.toString());
    }
    return security;
  }

  private Optional<NodeTls> tls(NodeId self) {
    NodeName name = values.read("tls-name", NodeName::new).orElse(NodeName.DEFAULT);
    return together("tls-cert", "tls-key", "tls-ca")
        ? values.read(
            "tls-cert",
            file -> new NodeTls(self, name, Path.of(file), path("tls-key"), path("tls-ca")))
        : Optional.empty();
  }

  private Optional<Watched<List<byte[]>>> secret() {
    String variable = NodeConfigLoader.CLUSTER_SECRET;
    String text = environment.get(variable);
    if (text == null) {
      return values.read("cluster-secret-file", file -> SecretText.watch(Path.of(file)));
    }
    values
        .given("cluster-secret-file")
        .ifPresent(
            file ->
                values.fault("cluster-secret-file", "must not be given with " + variable, file));
    try {
      return Optional.of(SecretText.fixed(text));
    } catch (IllegalArgumentException e) {
      values.fault(variable, String.valueOf(e.getMessage()), text.length() + " characters");
      return Optional.empty();
    }
  }

  PaneConfig pane(Address bind) {
    Optional<Watched<KeyedCertificate>> tls =
        together("pane-tls-cert", "pane-tls-key")
            ? values.read(
                "pane-tls-cert",
                file -> KeyedCertificate.watch(Path.of(file), path("pane-tls-key")))
            : Optional.empty();
    boolean clients =
        values.given("pane-client-ca").isPresent()
            && together("pane-client-ca", "pane-tls-cert", "users-file");
    return new PaneConfig(
        bind,
        authKey(),
        values.read("users-file", file -> Users.watch(Path.of(file))),
        tls,
        clients
            ? values.read("pane-client-ca", file -> Authorities.watch(Path.of(file)))
            : Optional.empty());
  }

  private AuthKey authKey() {
    AuthKey given = AuthKey.of(environment.getOrDefault("AUTH_KEY", ""));
    return given.isSet() || values.given(StateDirectory.OPTION).orElse("").isEmpty()
        ? given
        : values
            .read(StateDirectory.OPTION, path -> new StateDirectory(Path.of(path)).authKey())
            .orElse(given);
  }

  /** What works, and should not be so. */
  List<String> notes(PaneConfig pane) {
    if (!pane.bind().isLoopback() && !pane.asksWho()) {
      notes.add(
          "bind-pane "
              + pane.bind()
              + " is not a loopback address and AUTH_KEY is not set: the control API refuses"
              + " requests from other machines; set AUTH_KEY for the node and its clients, give"
              + " users-file, or bind it to localhost");
    }
    if (!pane.bind().isLoopback() && pane.users().isPresent() && pane.tls().isEmpty()) {
      notes.add(
          "passwords reach the control API in plain text; give pane-tls-cert and pane-tls-key");
    }
    for (String option : List.of("tls-key", "pane-tls-key", "cluster-secret-file", "users-file")) {
      values
          .given(option)
          .filter(file -> PrivateFiles.isPublic(Path.of(file)))
          .ifPresent(
              file ->
                  notes.add(
                      "every user of this machine may use %s (%s); run chmod o= on it"
                          .formatted(file, option)));
    }
    return notes;
  }

  /** Whether all are given; it is a fault when only some are. */
  private boolean together(String... options) {
    List<String> given =
        Stream.of(options).filter(option -> values.given(option).isPresent()).toList();
    for (String option : options) {
      if (!given.isEmpty() && !given.contains(option)) {
        values.fault(option, "is required with " + given.get(0), "");
      }
    }
    return given.size() == options.length;
  }

  private Path path(String option) {
    return Path.of(values.given(option).orElseThrow());
  }
}
