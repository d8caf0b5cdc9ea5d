package dev.marmot.node.release;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;

/**
 * The Marmot on the class path, whichever release it is. Commands run in this process, because the
 * probe runs about a hundred of them.
 */
final class ProbedProgram {
  private static final String CLI = "dev.marmot.node.control.cli.";

  private final CommandLine tree;

  /** What a command did. */
  record Outcome(int exitCode, String out, String err) {}

  ProbedProgram() throws ReflectiveOperationException {
    Constructor<?> main = Class.forName(CLI + "Main").getDeclaredConstructor();
    main.setAccessible(true);
    Method build = method("commandLine");
    Object[] arguments = {
      environment(new StringWriter(), new StringWriter(), Map.of()), new String[0]
    };
    tree =
        (CommandLine)
            build.invoke(main.newInstance(), Arrays.copyOf(arguments, build.getParameterCount()));
  }

  /** All commands. */
  CommandLine tree() {
    return tree;
  }

  /** Whether this release knows the command and all options of a command line. */
  boolean knows(List<String> words) {
    CommandLine command = tree;
    for (String word : words) {
      if (!command.getSubcommands().isEmpty() && command.getSubcommands().containsKey(word)) {
        command = command.getSubcommands().get(word);
      } else if (word.startsWith("--")
          ? command.getCommandSpec().findOption(word) == null
          : command.equals(tree)) {
        return false;
      }
    }
    // An unknown subcommand ends at its group, which has neither options nor parameters for it.
    return command.getSubcommands().isEmpty() || words.stream().anyMatch(it -> it.startsWith("--"));
  }

  /** Runs a command that starts no node. */
  Outcome run(Map<String, String> variables, List<String> words)
      throws ReflectiveOperationException {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    Object exitCode =
        method("run").invoke(null, environment(out, err, variables), words.toArray(String[]::new));
    return new Outcome((Integer) exitCode, out.toString(), err.toString());
  }

  /** Starts a process, with both of its outputs in a file. */
  Process start(Map<String, String> variables, List<String> words, Path log) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx512m"));
    command.addAll(List.of("-cp", jar().toString(), CLI + "Main"));
    command.addAll(words);
    ProcessBuilder process = new ProcessBuilder(command);
    process.environment().putAll(variables);
    return process.redirectErrorStream(true).redirectOutput(log.toFile()).start();
  }

  /** The program's jar, which is first on the class path. */
  static Path jar() {
    return Path.of(System.getProperty("java.class.path").split(":", -1)[0]);
  }

  /** The constants of {@code ExitCode}, each as its name and number. */
  static List<String> exitCodes() throws ReflectiveOperationException {
    Class<?> type = Class.forName(CLI + "ExitCode");
    Method number = type.getDeclaredMethod("number");
    number.setAccessible(true);
    List<String> codes = new ArrayList<>();
    for (Object code : type.getEnumConstants()) {
      codes.add(number.invoke(code) + " " + code);
    }
    return codes;
  }

  private static Method method(String name) throws ReflectiveOperationException {
    for (Method method : Class.forName(CLI + "Main").getDeclaredMethods()) {
      if (method.getName().equals(name) && method.getParameterCount() > 0) {
        method.setAccessible(true);
        return method;
      }
    }
    throw new NoSuchMethodException("Main." + name);
  }

  /** Only the first three components are needed without a node. */
  private static Object environment(StringWriter out, StringWriter err, Map<String, String> given)
      throws ReflectiveOperationException {
    Constructor<?> record = Class.forName(CLI + "Environment").getDeclaredConstructors()[0];
    record.setAccessible(true);
    Object[] components = {new PrintWriter(out, true), new PrintWriter(err, true), given};
    return record.newInstance(Arrays.copyOf(components, record.getParameterCount()));
  }
}
