package dev.marmot.node.control.api;

import com.google.api.AnnotationsProto;
import com.google.api.HttpRule;
import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.marmot.node.reference.ReferencePage;
import dev.marmot.node.reference.SourceTree;
import dev.marmot.proto.v1.ControlGrpc;
import io.grpc.protobuf.ProtoServiceDescriptorSupplier;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** docs/reference/http-api.md against control.proto. */
class PaneReferenceTest {
  private static final Path PROTO =
      Path.of("proto/src/main/proto/dev/marmot/proto/v1/control.proto");
  private static final Pattern RPC = Pattern.compile("((?:  // [^\\n]*\\n)+)  rpc (\\w+)\\(");

  @Test
  void calls() {
    Map<String, String> comments =
        RPC.matcher(SourceTree.read(PROTO))
            .results()
            .collect(
                Collectors.toMap(
                    rpc -> rpc.group(2), rpc -> rpc.group(1).replaceAll("\\s*// ", " ").strip()));
    ProtoServiceDescriptorSupplier service =
        (ProtoServiceDescriptorSupplier)
            Objects.requireNonNull(ControlGrpc.getServiceDescriptor().getSchemaDescriptor());
    ReferencePage.of("http-api.md")
        .hasPart(
            "calls",
            "| gRPC | HTTP | role | what it does |\n| --- | --- | --- | --- |\n"
                + service.getServiceDescriptor().getMethods().stream()
                    .map(
                        rpc ->
                            ReferencePage.row(
                                "`" + rpc.getName() + "`",
                                http(rpc),
                                Permissions.needed(rpc.getName()).toString(),
                                comments.getOrDefault(rpc.getName(), "")))
                    .collect(Collectors.joining("\n")));
  }

  private static String http(MethodDescriptor rpc) {
    HttpRule rule = rpc.getOptions().getExtension(AnnotationsProto.http);
    if (!rule.hasGet() && !rule.hasPost()) {
      return "";
    }
    String parameters =
        rpc.getInputType().getFields().stream()
            .map(field -> QueryFields.name(field) + "=")
            .collect(Collectors.joining("&"));
    return "`"
        + (rule.hasGet() ? "GET " + rule.getGet() : "POST " + rule.getPost())
        + (parameters.isEmpty() ? "" : "?" + parameters)
        + "`";
  }
}
