package dev.marmot.node.control.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.api.AnnotationsProto;
import com.google.api.HttpRule;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.marmot.node.reference.SourceTree;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.RunningWork;
import io.grpc.protobuf.ProtoServiceDescriptorSupplier;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The description of the API that a node serves, against control.proto, of which it is made. */
class OpenApiReferenceTest {
  private static final Path FILE = Path.of("node/server/src/main/resources/pane/openapi.json");
  private static final Path PROTO =
      Path.of("proto/src/main/proto/dev/marmot/proto/v1/control.proto");
  private static final Pattern RPC = Pattern.compile("((?:  // [^\\n]*\\n)+)  rpc (\\w+)\\(");
  private static final Pattern FIELD =
      Pattern.compile("(?m)^  (?:repeated )?\\w+ (\\w+) = \\d+; +// (.*)$");
  private static final Pattern MESSAGE = Pattern.compile("(?s)message (\\w+) \\{\\n(.*?)\\n}");

  private static final String JSON = "application/json";
  private static final JsonObject TEXT = JsonObject.of("type", "string");
  private static final JsonObject NUMBER = JsonObject.of("type", "integer");

  private final Map<String, JsonObject> schemas = new TreeMap<>();
  private final Map<String, String> comments = comments();

  private static Map<String, String> comments() {
    String proto = SourceTree.read(PROTO);
    Map<String, String> found =
        RPC.matcher(proto)
            .results()
            .collect(
                Collectors.toMap(
                    rpc -> rpc.group(2), rpc -> rpc.group(1).replaceAll("\\s*// ", " ").strip()));
    MESSAGE
        .matcher(proto)
        .results()
        .forEach(
            message ->
                FIELD
                    .matcher(message.group(2))
                    .results()
                    .forEach(
                        field ->
                            found.put(message.group(1) + "." + field.group(1), field.group(2))));
    return found;
  }

  @Test
  void description() {
    ProtoServiceDescriptorSupplier service =
        (ProtoServiceDescriptorSupplier)
            Objects.requireNonNull(ControlGrpc.getServiceDescriptor().getSchemaDescriptor());
    JsonObject paths = new JsonObject();
    service.getServiceDescriptor().getMethods().forEach(method -> add(method, paths));
    addOthers(paths);
    String made =
        new JsonObject()
                .put("openapi", "3.1.0")
                .put(
                    "info",
                    new JsonObject()
                        .put("title", "Marmot")
                        .put("version", "1")
                        .put(
                            "description",
                            "The control API of a node. Write durations as 30s or 500ms and"
                                + " shards as 1-3,5. A POST with the header Prefer: respond-async"
                                + " returns a job immediately."))
                .put("paths", paths)
                .put(
                    "components",
                    new JsonObject()
                        .put("schemas", new JsonObject(new TreeMap<String, Object>(schemas)))
                        .put(
                            "securitySchemes",
                            new JsonObject()
                                .put(
                                    "key",
                                    new JsonObject().put("type", "http").put("scheme", "bearer"))
                                .put("user", JsonObject.of("type", "http", "scheme", "basic"))))
                .encodePrettily()
            + "\n";
    if (Boolean.getBoolean("reference.write")) {
      SourceTree.write(FILE, made);
    }
    assertThat(SourceTree.read(FILE))
        .as("write it anew with -Dreference.write=true")
        .isEqualTo(made);
  }

  private void add(MethodDescriptor method, JsonObject paths) {
    HttpRule rule = method.getOptions().getExtension(AnnotationsProto.http);
    if (!rule.hasGet() && !rule.hasPost()) {
      return;
    }
    JsonArray parameters = new JsonArray();
    for (FieldDescriptor field : method.getInputType().getFields()) {
      parameters.add(
          new JsonObject()
              .put("name", QueryFields.name(field))
              .put("in", "query")
              .put("description", comment(field))
              .put("schema", parameter(field)));
    }
    JsonObject done = content("Success.", JSON, reference(method.getOutputType()));
    String path = rule.hasGet() ? rule.getGet() : rule.getPost();
    JsonObject call =
        call(path, method.getName(), comments.getOrDefault(method.getName(), ""), parameters, done);
    if (rule.hasPost()) {
      call.getJsonObject("responses").put("202", content("Job started.", JSON, job()));
    }
    paths.put(path, JsonObject.of(rule.hasGet() ? "get" : "post", call));
  }

  private JsonObject call(
      String path, String name, String summary, JsonArray parameters, JsonObject done) {
    JsonArray role = JsonArray.of(Permissions.needed(path).toString());
    return new JsonObject()
        .put("operationId", name)
        .put("summary", summary)
        .put("parameters", parameters)
        .put(
            "security",
            JsonArray.of(JsonObject.of("key", JsonArray.of()), JsonObject.of("user", role)))
        .put(
            "responses",
            JsonObject.of(
                "200", done, "default", content("Error.", "application/problem+json", problem())));
  }

  /** What only HTTP has. */
  private void addOthers(JsonObject paths) {
    record Other(
        String verb, String path, String name, String summary, String type, JsonObject schema) {}
    JsonObject session = object(JsonObject.of("user", TEXT, "role", TEXT, "csrfToken", TEXT));
    JsonObject jobs =
        JsonObject.of(
            "anyOf",
            JsonArray.of(
                job(),
                object(JsonObject.of("jobs", JsonObject.of("type", "array", "items", job())))));
    for (Other other :
        List.of(
            new Other("get", "jobs", "Jobs", "Returns one job, or the last 100.", JSON, jobs),
            new Other("post", "jobs/cancel", "CancelJob", "Cancels a job.", JSON, job()),
            new Other(
                "get", "session", "Session", "Returns the caller's user and role.", JSON, session),
            new Other(
                "get",
                "changes",
                "Changes",
                "Streams the change feed; also available as text/event-stream.",
                "application/x-ndjson",
                TEXT),
            new Other(
                "get", "stream", "Stream", "Streams status and events.", "text/event-stream", TEXT),
            new Other(
                "get",
                "snapshot",
                "Download",
                "Downloads a backup.",
                "application/vnd.sqlite3",
                JsonObject.of()))) {
      String path = "/api/v1/" + other.path();
      JsonArray id =
          path.contains("jobs")
              ? JsonArray.of(JsonObject.of("name", "id", "in", "query", "schema", NUMBER))
              : JsonArray.of();
      if (other.path().equals("changes")) {
        ChangesRequest.getDescriptor()
            .getFields()
            .forEach(
                field ->
                    id.add(JsonObject.of("name", field.getName(), "in", "query", "schema", TEXT)));
      }
      paths.put(
          path,
          JsonObject.of(
              other.verb(),
              call(
                  path,
                  other.name(),
                  other.summary(),
                  id,
                  content("Success.", other.type(), other.schema()))));
    }
  }

  private JsonObject job() {
    schemas.put(
        "Job",
        object(
            new JsonObject()
                .put("id", NUMBER)
                .put("what", TEXT)
                .put("state", JsonObject.of("enum", JsonArray.of("RUNNING", "DONE", "FAILED")))
                .put("startedMillis", NUMBER)
                .put("endedMillis", NUMBER)
                .put("progress", reference(RunningWork.getDescriptor()))
                .put("result", object(JsonObject.of()))
                .put("problem", problem())));
    return JsonObject.of("$ref", "#/components/schemas/Job");
  }

  private static JsonObject object(JsonObject properties) {
    return JsonObject.of("type", "object", "properties", properties);
  }

  private static JsonObject content(String words, String type, JsonObject schema) {
    return new JsonObject()
        .put("description", words)
        .put("content", new JsonObject().put(type, new JsonObject().put("schema", schema)));
  }

  private JsonObject problem() {
    schemas.put(
        "Problem",
        object(
            JsonObject.of(
                "title", TEXT, "status", NUMBER, "detail", TEXT, "kind", TEXT, "error", TEXT)));
    return new JsonObject().put("$ref", "#/components/schemas/Problem");
  }

  private String comment(FieldDescriptor field) {
    return comments.getOrDefault(field.getContainingType().getName() + "." + field.getName(), "");
  }

  private static JsonObject parameter(FieldDescriptor field) {
    boolean text = field.isRepeated() || field.getJsonName().endsWith("Millis");
    return new JsonObject().put("type", text ? "string" : type(field));
  }

  private static String type(FieldDescriptor field) {
    return switch (field.getJavaType()) {
      case INT, LONG -> "integer";
      case FLOAT, DOUBLE -> "number";
      case BOOLEAN -> "boolean";
      default -> "string";
    };
  }

  private JsonObject reference(Descriptor message) {
    if (!schemas.containsKey(message.getName())) {
      JsonObject properties = new JsonObject();
      schemas.put(
          message.getName(), new JsonObject().put("type", "object").put("properties", properties));
      for (FieldDescriptor field : message.getFields()) {
        JsonObject one =
            field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                ? reference(field.getMessageType())
                : new JsonObject().put("type", type(field));
        JsonObject property =
            field.isRepeated() ? new JsonObject().put("type", "array").put("items", one) : one;
        String comment = comment(field);
        properties.put(
            field.getJsonName(),
            comment.isEmpty() ? property : property.copy().put("description", comment));
      }
    }
    return new JsonObject().put("$ref", "#/components/schemas/" + message.getName());
  }
}
