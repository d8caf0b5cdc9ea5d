package dev.marmot.node.release;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import io.grpc.protobuf.ProtoServiceDescriptorSupplier;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/** What a release offers without a running node, as one fact per line. */
record DeclaredSurface(ProbedProgram program, Set<String> facts) {
  /** A whole string constant in a class file: tag 1, two bytes of length, the text, a next tag. */
  private static final Pattern CONSTANT =
      Pattern.compile("(?s)\\x01\\x00.(MARMOT_[A-Z_]*|AUTH_KEY)[\\x01-\\x14]");

  private static final Pattern EXPANSION = Pattern.compile("\\$\\{?(MARMOT_[A-Z_]+|JAVA_HOME)");

  void collect(Path launcher, Path scratch) throws IOException, ReflectiveOperationException {
    command("marmot", program.tree());
    ProbedProgram.exitCodes().forEach(code -> facts.add("exit-code " + code));
    for (String service : List.of("Control", "Subscriptions")) {
      String type = "dev.marmot.proto.v1." + service + "Grpc";
      if (ClassLoader.getSystemResource(type.replace('.', '/') + ".class") != null) {
        service(Class.forName(type));
      }
    }
    variables(launcher);
    if (program.knows(List.of("config", "show"))) {
      configuration(scratch.resolve("probe.yaml"));
    }
  }

  private void command(String name, CommandLine command) {
    facts.add("command " + name);
    for (OptionSpec option : command.getCommandSpec().options()) {
      for (String spelling : option.names()) {
        argument("option " + name + " " + spelling, option);
      }
    }
    command
        .getCommandSpec()
        .positionalParameters()
        .forEach(word -> argument("parameter " + name + " " + word.index().min(), word));
    command.getSubcommands().forEach((word, child) -> command(name + " " + word, child));
  }

  /** Each fact is a way to use the argument, so that a more lenient release keeps them all. */
  private void argument(String name, ArgSpec argument) {
    if (argument.isOption() && argument.arity().min() == 0) {
      facts.add(name + " without a value");
    }
    if (argument.arity().max() > 0) {
      facts.add(name + " with a value");
    }
    if (argument.isMultiValue()) {
      facts.add(name + " repeated");
    }
    if (!argument.required() && !argument.inherited() && !isHelp(argument)) {
      facts.add(name + " omitted");
    }
  }

  private static boolean isHelp(ArgSpec argument) {
    return argument instanceof OptionSpec option && (option.usageHelp() || option.versionHelp());
  }

  private void service(Class<?> stubs) throws ReflectiveOperationException {
    io.grpc.ServiceDescriptor described =
        (io.grpc.ServiceDescriptor) stubs.getMethod("getServiceDescriptor").invoke(null);
    ServiceDescriptor service =
        ((ProtoServiceDescriptorSupplier) Objects.requireNonNull(described.getSchemaDescriptor()))
            .getServiceDescriptor();
    for (MethodDescriptor call : service.getMethods()) {
      facts.add("rpc " + call.getFullName() + (call.isServerStreaming() ? " streams" : ""));
      fields("request " + call.getName() + " ", call.getInputType());
      fields("reply " + call.getName() + " ", call.getOutputType());
    }
  }

  /** By path, because neither gRPC nor JSON carries the names of messages. */
  private void fields(String path, Descriptor message) {
    for (FieldDescriptor field : message.getFields()) {
      String name = path + field.getJsonName() + (field.isRepeated() ? "[]" : "");
      facts.add(name + " = " + field.getNumber() + " " + field.getType());
      if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        fields(name + ".", field.getMessageType());
      }
    }
  }

  private void variables(Path launcher) throws IOException {
    EXPANSION
        .matcher(Files.readString(launcher))
        .results()
        .forEach(found -> facts.add("variable " + found.group(1) + " of the launcher"));
    try (ZipFile jar = new ZipFile(ProbedProgram.jar().toFile())) {
      for (ZipEntry entry : Collections.list(jar.entries())) {
        if (entry.getName().matches("dev/marmot/node/.*\\.class")) {
          byte[] bytes = jar.getInputStream(entry).readAllBytes();
          CONSTANT
              .matcher(new String(bytes, StandardCharsets.ISO_8859_1))
              .results()
              .forEach(found -> facts.add("variable " + found.group(1)));
        }
      }
    }
  }

  /** Offers each option of {@code run} as a key and as a variable, and sees which are taken. */
  private void configuration(Path file) throws IOException, ReflectiveOperationException {
    CommandLine run = Objects.requireNonNull(program.tree().getSubcommands().get("run"));
    for (OptionSpec option : run.getCommandSpec().options()) {
      String key = option.longestName().substring(2);
      String variable = "MARMOT_" + key.toUpperCase(Locale.ROOT).replace('-', '_');
      Files.writeString(file, key + ": probe\n");
      if (shows(key, Map.of("MARMOT_CONFIG", file.toString()))) {
        facts.add("configuration-key " + key);
      }
      if (shows(key, Map.of(variable, "probe"))) {
        facts.add("variable " + variable + " sets " + key);
      }
    }
  }

  private boolean shows(String key, Map<String, String> variables)
      throws ReflectiveOperationException {
    ProbedProgram.Outcome shown = program.run(variables, List.of("config", "show", "--json"));
    return shown.exitCode() == 0
        && "probe"
            .equals(
                new JsonObject(shown.out()).getJsonObject(key, new JsonObject()).getValue("value"));
  }
}
