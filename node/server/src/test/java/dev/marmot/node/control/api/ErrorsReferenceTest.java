package dev.marmot.node.control.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.reference.ReferencePage;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The errors of docs/reference/http-api.md; their exit codes: ExitCodesReferenceTest. */
class ErrorsReferenceTest {
  @Test
  void errors() {
    assertThat(
            ReferencePage.of("http-api.md").rows("[A-Z_]+").stream()
                .map(cells -> cells.subList(0, 3)))
        .containsExactlyElementsOf(
            Stream.of(Kind.values())
                .map(
                    kind ->
                        List.of(
                            kind.name(), "" + FaultCodes.http(kind), FaultCodes.grpc(kind).name()))
                .toList());
  }
}
