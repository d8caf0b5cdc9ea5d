package dev.marmot.node.control.cli;

import dev.marmot.node.common.text.TextFiles;
import dev.marmot.node.common.trust.Role;
import dev.marmot.node.common.trust.User;
import dev.marmot.node.common.trust.Users;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code marmot user}. Confined to the main thread. */
final class UserCommand {
  private UserCommand() {}

  static CommandLine line(Environment environment) {
    return CommandGroup.of(
            "Manages the users of the control API. Nodes reload the users file within"
                + " seconds.")
        .addSubcommand("add", new Add(environment))
        .addSubcommand("remove", new Remove())
        .addSubcommand("list", new Show());
  }

  /** What all of them are told. */
  private abstract static class InFile extends FileCommand {
    @Option(
        names = "--users-file",
        paramLabel = "FILE",
        required = true,
        description = "Users file, as for marmot run.")
    Path file = Path.of("");

    final Users read() {
      return Users.watch(file).get();
    }
  }

  @Command(
      description =
          "Adds a user, or changes a user's role and password. Prompts for the password or"
              + " reads it from standard input.",
      mixinStandardHelpOptions = true)
  private static final class Add extends InFile {
    private final Environment environment;

    @Parameters(paramLabel = "NAME", description = "Letters, digits and . _ @ -")
    private String name = "";

    @Option(
        names = "--role",
        paramLabel = "ROLE",
        required = true,
        description = "viewer, operator or admin.")
    private Role role = Role.VIEWER;

    @Option(
        names = "--no-password",
        description = "Set no password; the user needs a client certificate.")
    private boolean noPassword;

    Add(Environment environment) {
      this.environment = environment;
    }

    @Override
    String run() throws IOException {
      User user = noPassword ? new User(name, role, "") : User.withPassword(name, role, password());
      (Files.exists(file) ? read() : Users.NONE).with(user).write(file);
      return name + " is " + role;
    }

    @SuppressWarnings("SystemConsoleNull") // the launcher has found a terminal
    private String password() throws IOException {
      Console console = environment.terminal().isPresent() ? System.console() : null;
      if (console == null) {
        return firstLine(TextFiles.withoutUtf16(System.in));
      }
      char[] first = console.readPassword("Password: ");
      if (first == null || !Arrays.equals(first, console.readPassword("Again: "))) {
        throw new IllegalArgumentException("the two passwords differ");
      }
      return new String(first);
    }

    private static String firstLine(InputStream in) throws IOException {
      ByteArrayOutputStream line = new ByteArrayOutputStream();
      for (int next = in.read(); next >= 0 && next != '\n' && next != '\r'; next = in.read()) {
        if (line.size() == TextFiles.DEFAULT_MEBIBYTES << 20) {
          throw new IllegalArgumentException("the password is larger than the limit of 1 MiB");
        }
        line.write(next);
      }
      return line.toString(StandardCharsets.UTF_8).replaceFirst("^\uFEFF", "");
    }
  }

  @Command(description = "Removes a user and ends their sessions.", mixinStandardHelpOptions = true)
  private static final class Remove extends InFile {
    @Parameters(paramLabel = "NAME", description = "User name.")
    private String name = "";

    @Override
    String run() throws IOException {
      Users users = read();
      if (users.named(name).isEmpty()) {
        throw new IllegalArgumentException("there is no user %s in %s".formatted(name, file));
      }
      users.without(name).write(file);
      return name + " is removed";
    }
  }

  @Command(description = "Lists users and their roles.", mixinStandardHelpOptions = true)
  private static final class Show extends InFile {
    @Option(names = "--json", description = "Print one JSON object.")
    private boolean json;

    @Override
    String run() {
      TextTable table = new TextTable().row("USER", "ROLE", "PASSWORD");
      JsonObject roles = new JsonObject();
      for (User user : read().all()) {
        table.row(user.name(), user.role(), user.hash().isEmpty() ? "no" : "yes");
        roles.put(user.name(), user.role().toString());
      }
      StringBuilder text = new StringBuilder();
      table.appendTo(text);
      return json ? roles.encode() : text.toString().stripTrailing();
    }
  }
}
