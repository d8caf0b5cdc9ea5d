package dev.marmot.node.release;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What a release answers to the steps of {@code releases/steps.txt}: exit codes, HTTP statuses,
 * JSON fields and metrics, as one fact per line. A step that the release does not know adds none.
 */
record ObservedSurface(
    ProbedProgram program, ProbeCluster cluster, Path directory, Set<String> facts) {
  private static final Pattern SAMPLE = Pattern.compile("(?m)^(\\w+)(?:\\{(.*)})? \\S+$");
  private static final Pattern LABEL = Pattern.compile("(\\w+)=\"([^\"]*)\"");
  private static final Pattern TYPE = Pattern.compile("(?m)^# TYPE (marmot_\\w+) (\\w+)$");

  /** Labels whose values are a fixed set, which dashboards select by. */
  private static final Set<String> ENUMERATED = Set.of("reason", "step", "option", "outcome");

  void run(String step) throws Exception {
    String rest = step.substring(step.indexOf(' ') + 1);
    switch (step.substring(0, step.indexOf(' '))) {
      case "marmot" -> command(rest, ProbeCluster.VARIABLES);
      case "anonymous" -> command(rest, Map.of());
      case "wrong" -> record(step, program.run(ProbeCluster.VARIABLES, cluster.words(rest)));
      case "process" -> process(rest);
      case "GET", "POST" -> request(step);
      case "proxy" -> proxy(rest);
      case "metrics" -> metrics(rest);
      case "start" -> cluster.start(Integer.parseInt(rest.substring(0, 1)), rest.substring(2));
      case "resume" -> cluster.resume(Integer.parseInt(rest));
      case "token" -> token(rest);
      case "sql" -> cluster.sql(Integer.parseInt(rest.substring(0, 1)), rest.substring(2));
      case "concurrently" -> concurrently(rest);
      case "write" -> write(rest.split(" ", 2));
      case "await" -> await(rest.split(" ", 2));
      case "terminate" -> cluster.node(Integer.parseInt(rest)).destroy();
      case "exit" -> exit(Integer.parseInt(rest));
      default -> throw new IllegalArgumentException("unknown step: " + step);
    }
  }

  private void command(String line, Map<String, String> variables)
      throws ReflectiveOperationException {
    List<String> words = cluster.words(line);
    if (program.knows(words)) {
      record(
          (variables.isEmpty() ? "anonymous " : "marmot ") + line, program.run(variables, words));
    }
  }

  private void record(String step, ProbedProgram.Outcome outcome) {
    System.out.println("  " + outcome.exitCode() + " " + outcome.err().strip());
    facts.add(step + " => exit " + outcome.exitCode());
    if (step.contains("--json")) {
      JsonShape.add(step + " => out", outcome.out(), facts);
      JsonShape.add(step + " => err", outcome.err(), facts);
    }
  }

  /** For a command that starts processes itself, or needs the real entry point. */
  private void process(String line) throws IOException, InterruptedException {
    List<String> words = cluster.words(line);
    if (program.knows(words)) {
      Path log = directory.resolve("process.log");
      int exitCode = program.start(Map.of(), words, log).waitFor();
      String all = Files.readString(log);
      String json = all.contains("{\n") ? all.substring(all.indexOf("{\n")) : "";
      record("marmot " + line, new ProbedProgram.Outcome(exitCode, json, ""));
    }
  }

  private void request(String step) throws Exception {
    List<String> words = new ArrayList<>(List.of(step.split(" ", -1)));
    HttpResponse<InputStream> answer = cluster.probe(words.remove(0), words.remove(0), words);
    String type = answer.headers().firstValue("Content-Type").orElse("none").split(";", -1)[0];
    String body = body(answer, type.endsWith("ndjson") || type.endsWith("event-stream"));
    System.out.println(
        "  "
            + answer.statusCode()
            + (answer.statusCode() < 400 ? "" : " " + body.replace("\n", "")));
    if (answer.statusCode() == 404 && !step.contains("no-such")) {
      return;
    }
    // RFC 6839: a type that ends in +json is JSON.
    facts.add(step + " => " + answer.statusCode() + " " + type.replace("problem+", ""));
    if (!step.contains("openapi") && (type.endsWith("json") || type.endsWith("event-stream"))) {
      JsonShape.add(step + " => body", body, facts);
    }
  }

  /** What the proxy adds to a response; the body is the application's. */
  private void proxy(String request) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of(request.split(" ", -1)));
    HttpResponse<Void> answer =
        cluster.send(
            words.remove(0), words.remove(0), words, HttpResponse.BodyHandlers.discarding());
    String prefix = "proxy " + request + " => ";
    facts.add(prefix + answer.statusCode());
    for (String header : List.of("Marmot-Position", "Marmot-Outcome", "Set-Cookie")) {
      for (String value : answer.headers().allValues(header)) {
        facts.add(prefix + header + ": " + value.split(";", -1)[0].replaceAll("\\d+", "N"));
      }
    }
  }

  /** Of a stream, only the first document. */
  private static String body(HttpResponse<InputStream> answer, boolean streams) throws IOException {
    try (BufferedReader reader =
        new BufferedReader(new InputStreamReader(answer.body(), StandardCharsets.UTF_8))) {
      if (!streams) {
        return String.join("\n", reader.lines().toList());
      }
      Stream<String> data = reader.lines().map(line -> line.replaceFirst("^data: ", ""));
      return data.filter(line -> line.startsWith("{")).findFirst().orElse("");
    }
  }

  private void metrics(String target) throws IOException, InterruptedException {
    String text =
        cluster.send("GET", target, List.of(), HttpResponse.BodyHandlers.ofString()).body();
    TYPE.matcher(text)
        .results()
        .forEach(type -> facts.add("metric " + type.group(1) + " is a " + type.group(2)));
    for (Matcher sample = SAMPLE.matcher(text); sample.find(); ) {
      String name = "metric " + sample.group(1);
      if (name.startsWith("metric jvm_gc")) {
        continue; // some appear only after a collection
      }
      facts.add(name);
      for (Matcher label = LABEL.matcher(String.valueOf(sample.group(2))); label.find(); ) {
        String value = ENUMERATED.contains(label.group(1)) ? "=" + label.group(2) : "";
        facts.add(name + " has label " + label.group(1) + value);
      }
    }
  }

  /** Node 2 holds its write lock while node 1 commits, so neither write can have seen the other. */
  private void concurrently(String sql) throws Exception {
    try (Connection second = cluster.connect(2);
        Statement statement = second.createStatement()) {
      statement.executeUpdate("BEGIN IMMEDIATE; " + sql.replace("$id", "2"));
      cluster.sql(1, sql.replace("$id", "1"));
      statement.executeUpdate("COMMIT");
    }
  }

  /** Saves a new join token in the file {@code token}. */
  private void token(String pane) throws IOException, InterruptedException {
    String reply =
        cluster
            .send(
                "POST",
                pane + "/api/v1/tokens/create",
                List.of(),
                HttpResponse.BodyHandlers.ofString())
            .body();
    Files.writeString(
        directory.resolve("token"), reply.replaceFirst("(?s).*\"token\" : \"([^\"]+).*", "$1"));
  }

  private void write(String[] nameAndText) throws IOException {
    Files.writeString(
        directory.resolve(nameAndText[0]),
        String.join(" ", cluster.words(nameAndText[1].replace("\\n", "\n"))));
  }

  /** Waits for a text in an answer, unless the release has no such route. */
  private void await(String[] targetAndText) throws Exception {
    if (targetAndText[0].contains("/api/")
        && cluster
                .send("GET", targetAndText[0], List.of(), HttpResponse.BodyHandlers.discarding())
                .statusCode()
            == 404) {
      return;
    }
    cluster.awaitAnswer(targetAndText[0], targetAndText[1]);
  }

  private void exit(int id) throws Exception {
    facts.add("node " + id + " => exit " + cluster.awaitExit(id));
    String first = Files.readString(cluster.log(id)).lines().findFirst().orElse("");
    JsonShape.add("node " + id + " => log", first, facts);
  }
}
