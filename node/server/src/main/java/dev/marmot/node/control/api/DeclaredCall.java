package dev.marmot.node.control.api;

import com.google.api.AnnotationsProto;
import com.google.api.HttpRule;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Descriptors.Descriptor;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.vertx.core.http.HttpMethod;
import java.util.Objects;

/**
 * A call as {@code control.proto} declares it. Immutable.
 *
 * @param verb of HTTP: GET for what changes nothing
 */
record DeclaredCall(String name, HttpMethod verb, String path, Descriptor request) {
  static DeclaredCall of(MethodDescriptor<?, ?> method) {
    Descriptors.MethodDescriptor declared =
        ((ProtoMethodDescriptorSupplier) Objects.requireNonNull(method.getSchemaDescriptor()))
            .getMethodDescriptor();
    HttpRule rule = declared.getOptions().getExtension(AnnotationsProto.http);
    return new DeclaredCall(
        declared.getName(),
        rule.hasGet() ? HttpMethod.GET : HttpMethod.POST,
        rule.hasGet() ? rule.getGet() : rule.getPost(),
        declared.getInputType());
  }

  /** A barrier only waits, and applications ask for many. */
  boolean changesState() {
    return verb.equals(HttpMethod.POST) && !name.equals("Barrier");
  }
}
