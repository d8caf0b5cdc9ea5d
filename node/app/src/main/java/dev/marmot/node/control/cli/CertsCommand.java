package dev.marmot.node.control.cli;

import dev.marmot.node.common.trust.CertificateFolder;
import dev.marmot.node.common.units.Lists;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code marmot certs}. Confined to the main thread. */
final class CertsCommand {
  private static final int MOST_DAYS = 36_500;

  private CertsCommand() {}

  static CommandLine line() {
    return CommandGroup.of("Creates and renews TLS certificates with a private CA.")
        .addSubcommand("init", new Init())
        .addSubcommand("node", new OfNode())
        .addSubcommand("client", new OfClient())
        .addSubcommand("renew", new Renew());
  }

  /** What all of them are told. */
  private abstract static class InFolder extends FileCommand {
    @Option(names = "--dir", paramLabel = "DIR", description = "CA directory; default certs.")
    private Path directory = Path.of("certs");

    @Option(
        names = "--days",
        converter = ValueConverters.Days.class,
        paramLabel = "N",
        description = "Validity; default 365, or 3650 for the CA.")
    private int days;

    InFolder(int days) {
      this.days = days;
    }

    InFolder() {
      this(365);
    }

    final CertificateFolder folder() {
      return new CertificateFolder(directory);
    }

    final Duration valid() {
      if (days < 1 || days > MOST_DAYS) {
        throw new IllegalArgumentException(
            "days must be 1 to %d (got %d)".formatted(MOST_DAYS, days));
      }
      return Duration.ofDays(days);
    }
  }

  @Command(
      description = "Creates the cluster's CA: ca.crt and ca.key.",
      mixinStandardHelpOptions = true)
  private static final class Init extends InFolder {
    Init() {
      super(3650);
    }

    @Override
    String run() throws IOException, GeneralSecurityException {
      folder().init(valid());
      return "made %s for all nodes; ca.key beside it belongs on none of them"
          .formatted(folder().authority());
    }
  }

  @Command(
      description =
          "Creates a node certificate. Writes node-N.crt and node-N.key, for Raft and the"
              + " control API.",
      mixinStandardHelpOptions = true)
  private static final class OfNode extends InFolder {
    @Parameters(paramLabel = "N", description = "Node id.")
    private String node = "";

    @Option(
        names = "--host",
        paramLabel = "HOST",
        description = "Host names and addresses of the control API, besides localhost.")
    private List<String> hosts = new ArrayList<>();

    @Override
    String run() throws IOException, GeneralSecurityException {
      NodeId id = new NodeId(Numbers.node("node", node));
      return "start %s with %s"
          .formatted(
              folder().node(id, Lists.parse(hosts), valid()),
              String.join(" ", folder().options(id)));
    }
  }

  @Command(
      description =
          "Creates a client certificate for the control API. Writes client-NAME.crt and"
              + " client-NAME.key.",
      mixinStandardHelpOptions = true)
  private static final class OfClient extends InFolder {
    @Parameters(paramLabel = "NAME", description = "User name in the users file.")
    private String user = "";

    @Override
    String run() throws IOException, GeneralSecurityException {
      String name = folder().client(user, valid());
      return "ask with MARMOT_CLIENT_CERT=%s MARMOT_CLIENT_KEY=%s"
          .formatted(folder().certificate(name), folder().key(name));
    }
  }

  @Command(
      description = "Renews certificates, keeping their keys. Nodes reload them without a restart.",
      mixinStandardHelpOptions = true)
  private static final class Renew extends InFolder {
    @Parameters(
        paramLabel = "NAME",
        description = "Certificates to renew, such as node-1; default: all.")
    private List<String> names = new ArrayList<>();

    @Override
    String run() throws IOException, GeneralSecurityException {
      StringJoiner told = new StringJoiner("\n").setEmptyValue("there is no certificate to renew");
      for (String name : names.isEmpty() ? folder().issued() : names) {
        told.add(folder().certificate(name) + " is valid until " + folder().renew(name, valid()));
      }
      return told.toString();
    }
  }
}
