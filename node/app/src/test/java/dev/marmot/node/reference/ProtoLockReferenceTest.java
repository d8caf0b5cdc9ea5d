package dev.marmot.node.reference;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import dev.marmot.proto.v1.ControlOuterClass;
import dev.marmot.proto.v1.Peer;
import dev.marmot.proto.v1.Replication;
import dev.marmot.proto.v1.Snapshot;
import dev.marmot.proto.v1.Storage;
import dev.marmot.proto.v1.Verify;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Nodes of the last version and of this one must understand each other, and what is on disk. So a
 * field that was ever there keeps its number, its type and its name: proto.lock has all of them.
 */
class ProtoLockReferenceTest {
  private static final Path LOCK = Path.of("proto/proto.lock");

  private static final List<FileDescriptor> FILES =
      List.of(
          ControlOuterClass.getDescriptor(),
          dev.marmot.proto.v1.Directory.getDescriptor(),
          Peer.getDescriptor(),
          Replication.getDescriptor(),
          Snapshot.getDescriptor(),
          Storage.getDescriptor(),
          Verify.getDescriptor());

  private static void fields(Descriptor message, Set<String> all) {
    for (FieldDescriptor field : message.getFields()) {
      String type =
          switch (field.getJavaType()) {
            case MESSAGE -> field.getMessageType().getName();
            case ENUM -> field.getEnumType().getName();
            default -> field.getType().name();
          };
      all.add(
          "%s %d %s%s %s"
              .formatted(
                  message.getName(),
                  field.getNumber(),
                  field.isRepeated() ? "repeated " : "",
                  type,
                  field.getName()));
    }
    message.getNestedTypes().forEach(nested -> fields(nested, all));
  }

  @Test
  void fieldsThatWereThere_areThereUnchanged() {
    TreeSet<String> now = new TreeSet<>();
    FILES.forEach(file -> file.getMessageTypes().forEach(message -> fields(message, now)));
    TreeSet<String> locked = new TreeSet<>(SourceTree.read(LOCK).lines().toList());
    assertThat(now).as("fields that were there").containsAll(locked);
    if (Boolean.getBoolean("reference.write")) {
      SourceTree.write(LOCK, String.join("\n", now) + "\n");
    }
    assertThat(SourceTree.read(LOCK).lines())
        .as("new fields are added with -Dreference.write=true")
        .containsExactlyElementsOf(now);
  }
}
