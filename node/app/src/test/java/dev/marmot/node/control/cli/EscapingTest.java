package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.joran.spi.JoranException;
import dev.marmot.node.common.text.Escapes;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.node.control.api.FakeControlPlane;
import dev.marmot.node.control.api.PaneServer;
import dev.marmot.node.reference.SourceTree;
import dev.marmot.raft.FreePorts;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.event.KeyValuePair;

/** No name or value controls a terminal or forges a line. */
class EscapingTest {
  private static final String NAME = "a\033[2J\nERROR \u009b\u202e\u2028z";
  private static final String ESCAPED = "a\\u001b[2J\\nERROR \\u009b\\u202e\\u2028z";

  @TempDir private Path directory;

  private static String marmot(String... arguments) {
    StringWriter out = new StringWriter();
    InProcess.marmot(new PrintWriter(out, true), List.of(arguments));
    return safe(out.toString());
  }

  private static String safe(String output) {
    assertThat(output).doesNotContain("\033", "\nERROR", "\u009b", "\u202e", "\u2028");
    return output;
  }

  @Test
  void textOfAnyScript_staysAsItIs() {
    String text = "größe 订单 می\u200cخواهم 👩\u200d💻 C:\\new";
    assertThat(Escapes.line(text)).isEqualTo(text);
    assertThat(Escapes.line(Escapes.line(NAME))).isEqualTo(ESCAPED);
  }

  @Test
  void errors_tablesAndRows_areEscaped() throws IOException {
    String file = Files.createFile(directory.resolve("a.db")).toString();

    assertThat(marmot("sql", file, "SELECT '" + NAME + "'")).isEqualTo(ESCAPED + "\n");
    assertThat(marmot("sql", file, "SELECT * FROM \"" + NAME + "\""))
        .contains(ESCAPED)
        .hasLineCount(1);
    assertThat(marmot("status", NAME)).contains(ESCAPED);
    assertThat(marmot("run", "--node-id", NAME, "--verbose=no")).contains(ESCAPED).hasLineCount(2);
    marmot("sql", file, "CREATE TABLE \"" + NAME + "\"(rowid, oid, _rowid_)");
    assertThat(marmot("doctor", file)).contains(ESCAPED);
    assertThat(new JsonObject(marmot("doctor", "--json", file)).getJsonArray("findings"))
        .anyMatch(finding -> ((JsonObject) finding).getString("subject").contains(NAME));
  }

  @Test
  void repliesOfANode_areEscaped_andKeepTheirValueInJson() throws IOException {
    Address address = new Address("localhost", FreePorts.next());
    FakeControlPlane plane = new FakeControlPlane();
    plane.status = plane.status.toBuilder().setReady(false).addReasons(NAME).build();
    try (PaneServer pane = PaneServer.open("n1", new PaneConfig(address, AuthKey.NONE), plane)) {
      String at = "--pane=localhost:" + pane.port();
      assertThat(marmot("status", at)).contains(ESCAPED);
      assertThat(marmot("top", "--once", at)).contains(ESCAPED);
      assertThat(new JsonObject(marmot("status", "--json=yes", at)).getJsonArray("reasons"))
          .contains(NAME);
    }
  }

  @Test
  void cursorMovements_passOnlyAtTheStartOfAWrite() {
    StringWriter out = new StringWriter();
    SafeWriter.of(new PrintWriter(out))
        .append(Terminal.LINE_ANEW)
        .append(Terminal.SCREEN_ANEW + "a" + Terminal.LINE_ANEW)
        .flush();
    assertThat(out).hasToString(Terminal.LINE_ANEW + Terminal.SCREEN_ANEW + "a\\r\\u001b[K");
  }

  @Test
  void textLog_hasOneLineForAnEvent_andForEachException() throws JoranException {
    List<String> lines = logged("TEXT").lines().filter(line -> !line.startsWith("\t")).toList();
    assertThat(lines).hasSize(3).allMatch(line -> line.contains(ESCAPED));
    assertThat(lines.get(0)).endsWith("WARN  test " + ESCAPED + " table=\"" + ESCAPED + "\"");
  }

  @Test
  void jsonLog_keepsTheValue() throws JoranException {
    assertThat(new JsonObject(logged("JSON")).getString("formattedMessage")).isEqualTo(NAME);
  }

  /** What the shipped configuration writes. */
  private static String logged(String format) throws JoranException {
    LoggerContext context = new LoggerContext();
    context.setMDCAdapter(new LogbackMDCAdapter());
    context.putProperty("marmot.log.format", format);
    JoranConfigurator configurator = new JoranConfigurator();
    configurator.setContext(context);
    String shipped = SourceTree.read(Path.of("node/app/src/main/resources/logback.xml"));
    configurator.doConfigure(new ByteArrayInputStream(shipped.getBytes(StandardCharsets.UTF_8)));
    LoggingEvent event =
        new LoggingEvent(
            "",
            context.getLogger("test"),
            Level.WARN,
            NAME,
            new IllegalStateException(new IOException(NAME)),
            null);
    event.addKeyValuePair(new KeyValuePair("table", NAME));
    var appender = (ConsoleAppender<ILoggingEvent>) context.getLogger("ROOT").getAppender(format);
    return safe(new String(appender.getEncoder().encode(event), StandardCharsets.UTF_8));
  }
}
