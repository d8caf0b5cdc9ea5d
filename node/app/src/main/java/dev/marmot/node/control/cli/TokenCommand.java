package dev.marmot.node.control.cli;

import dev.marmot.node.common.trust.JoinToken;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.proto.v1.CreateTokenReply;
import dev.marmot.proto.v1.CreateTokenRequest;
import dev.marmot.proto.v1.RevokeTokenRequest;
import dev.marmot.proto.v1.TokensReply;
import dev.marmot.proto.v1.TokensRequest;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code marmot token}. Confined to the main thread. */
final class TokenCommand {
  private TokenCommand() {}

  static CommandLine line(Environment environment) {
    return CommandGroup.of("Manages the tokens with which servers join.")
        .addSubcommand("create", new CreateToken(environment))
        .addSubcommand("list", new ListTokens(environment))
        .addSubcommand("revoke", new RevokeToken(environment));
  }

  @Command(
      description = "Creates a token, and prints the command for a new server.",
      mixinStandardHelpOptions = true)
  private static final class CreateToken extends ReplyCommand {
    private final Environment environment;

    @Option(
        names = "--ttl",
        paramLabel = "TIME",
        description = "Validity, from 1s to 365d; default 24h.")
    private String ttl = "24h";

    @Option(
        names = "--witness",
        description =
            "Admit only a witness, which gets neither the CA's key nor a copy of the data.")
    private boolean witness;

    CreateToken(Environment environment) {
      super(environment);
      this.environment = environment;
    }

    @Override
    ExitCode run() {
      CreateTokenRequest request =
          CreateTokenRequest.newBuilder()
              .setWitness(witness)
              .setTtlMillis(Numbers.duration("ttl", ttl).toMillis())
              .build();
      CreateTokenReply reply = node().change(stub -> stub.createToken(request));

      Map<String, String> local = new InstalledNode(environment).options();
      Map<String, String> options =
          reply.getServersList().contains(local.getOrDefault("advertise", "")) ? local : Map.of();
      String service =
          StateDirectory.of(options)
              .map(state -> SystemdService.installedFlags(environment, state))
              .orElse("");
      tell(
          reply,
          String.join(
                  "\n",
                  JoinText.of(
                      JoinToken.parse(reply.getToken()),
                      reply.getServersList(),
                      options,
                      service,
                      witness))
              .strip());
      return ExitCode.OK;
    }
  }

  @Command(
      description = "Lists the tokens that have not expired, without their secrets.",
      mixinStandardHelpOptions = true)
  private static final class ListTokens extends ReplyCommand {
    ListTokens(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      TokensReply reply = node().ask(stub -> stub.tokens(TokensRequest.getDefaultInstance()));
      TextTable table = new TextTable().row("ID", "EXPIRES", "STATE");
      reply
          .getTokensList()
          .forEach(
              token ->
                  table.row(
                      token.getId(),
                      RowText.time(token.getExpiresMillis()),
                      token.getRevoked()
                          ? "revoked"
                          : token.getWitness() ? "valid for a witness" : "valid"));
      StringBuilder text = new StringBuilder();
      table.appendTo(text);
      tell(reply, text.toString().stripTrailing());
      return ExitCode.OK;
    }
  }

  @Command(
      description = "Revokes a token. Servers that have used it keep their certificates.",
      mixinStandardHelpOptions = true)
  private static final class RevokeToken extends ReplyCommand {
    @Parameters(paramLabel = "ID", description = "From marmot token list, or the token itself.")
    private String given = "";

    RevokeToken(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      String id =
          given.contains(".")
              ? Numbers.read("id", given, JoinToken::parse).id()
              : given.strip().toLowerCase(Locale.ROOT);
      tell(
          node()
              .change(stub -> stub.revokeToken(RevokeTokenRequest.newBuilder().setId(id).build())),
          "token " + id + " is revoked");
      return ExitCode.OK;
    }
  }
}
