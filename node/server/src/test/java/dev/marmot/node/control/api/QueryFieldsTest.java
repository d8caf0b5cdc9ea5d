package dev.marmot.node.control.api;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Descriptors.Descriptor;
import dev.marmot.node.Mutations;
import dev.marmot.node.control.ControlException;
import dev.marmot.proto.v1.ResetRequest;
import dev.marmot.proto.v1.StatusRequest;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QueryFieldsTest {
  @Test
  void aRemovedParameter_isRefused() {
    assertThatThrownBy(
            () -> QueryFields.read(ResetRequest.getDescriptor(), Map.of("toFile", "true")::get))
        .isInstanceOf(ControlException.class)
        .hasMessage("toFile: unknown parameter");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ' ',
      value = {
        "Move shards order,1-3,1000",
        "Move to 4294967295",
        "Wait timeout 999999h",
        "Wait position 9223372036854775807",
        "Remove force true"
      })
  void damagedParameters_areReadOrRefused(String call, String name, String good) throws Exception {
    Descriptor type =
        StatusRequest.getDescriptor().getFile().findMessageTypeByName(call + "Request");
    Mutations.of(
        good.getBytes(StandardCharsets.UTF_8),
        ControlException.class,
        input ->
            QueryFields.read(type, Map.of(name, new String(input, StandardCharsets.UTF_8))::get));
  }
}
