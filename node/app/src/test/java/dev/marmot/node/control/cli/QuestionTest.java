package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.Node;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The question of {@code join}, which a script with a terminal does not answer. */
final class QuestionTest {
  private static String ask(String typed) throws IOException, InterruptedException {
    StringWriter text = new StringWriter();
    PrintWriter out = new PrintWriter(text);
    InputStream before = System.in;
    System.setIn(new ByteArrayInputStream(typed.getBytes(StandardCharsets.UTF_8)));
    try {
      new Question(new Environment(out, out, Map.of(), Node::start, Node::cleanup))
          .confirmUnlessSilent("Replace it?", Duration.ofMillis(100));
      return text.toString();
    } finally {
      System.setIn(before);
    }
  }

  @Test
  void silenceAndYes_goOn() throws Exception {
    assertThat(ask("")).startsWith("Replace it? Without an answer, it goes on");
    assertThat(ask(" Yes\r\n")).startsWith("Replace it?");
  }

  @Test
  void anyOtherAnswer_changesNothing() {
    assertThatThrownBy(() -> ask("n\n")).hasMessage("nothing was changed");
    assertThatThrownBy(() -> ask("\n")).hasMessage("nothing was changed");
  }
}
