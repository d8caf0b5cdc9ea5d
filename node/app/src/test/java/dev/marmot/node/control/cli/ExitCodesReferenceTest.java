package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.reference.ReferencePage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** docs/reference/exit-codes.md against the codes. */
class ExitCodesReferenceTest {
  @Test
  void codes() {
    assertThat(
            ReferencePage.of("exit-codes.md").rows("\\d+").stream()
                .map(cells -> cells.get(0) + " " + cells.get(1)))
        .containsExactlyElementsOf(
            Stream.of(ExitCode.values()).map(code -> code.number() + " " + code).toList());
  }

  @Test
  void codes_ofTheErrorsOfThePane() {
    assertThat(
            ReferencePage.of("http-api.md").rows("[A-Z_]+").stream()
                .map(cells -> cells.get(0) + " " + cells.get(3)))
        .containsExactlyElementsOf(
            Stream.of(Kind.values())
                .map(kind -> kind + " " + ExitCode.of(new ControlException(kind, "")).number())
                .toList());
  }
}
