package dev.marmot.node.control.cli;

import dev.marmot.node.cluster.join.ClusterOptions;
import dev.marmot.node.common.trust.JoinToken;
import java.util.List;
import java.util.Map;

/** The command that an operator copies to a new server. Pure functions. */
final class JoinText {
  private JoinText() {}

  /** The token is in the environment, because all users see the arguments of a running node. */
  static List<String> of(
      JoinToken token, List<String> servers, Map<String, String> options, String serviceFlags) {
    return of(token, servers, options, serviceFlags, false);
  }

  static List<String> of(
      JoinToken token,
      List<String> servers,
      Map<String, String> options,
      String serviceFlags,
      boolean witness) {
    String head =
        "  MARMOT_TOKEN=%s marmot join --to %s"
            .formatted(token.reveal(), quoted(String.join(",", servers)));
    StringBuilder command = new StringBuilder(head);
    InstalledNode.besideName(options)
        .ifPresent(name -> command.append(" --cluster ").append(quoted(name)).append(" --beside"));
    if (witness) {
      return List.of(
          "On the witness, run:",
          "",
          command + " --witness" + serviceFlags,
          "",
          "The token admits only witnesses, until %s. To end that sooner: marmot token revoke %s"
              .formatted(token.expires(), token.id()));
    }
    ClusterOptions.copied(options)
        .forEach(
            (name, value) -> command.append(" --").append(name).append(' ').append(quoted(value)));
    return List.of(
        "",
        "On each new server, run:",
        "",
        command + serviceFlags,
        "",
        "Add --replace N to take the place of a lost node, or --witness to vote without the data.",
        "The token gives access to all data until %s. To end that sooner: marmot token revoke %s"
            .formatted(token.expires(), token.id()));
  }

  /** One word for a POSIX shell. */
  static String quoted(String word) {
    return word.matches("[\\w@%+:,./-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
