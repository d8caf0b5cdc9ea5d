package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class RatisRetryFilterTest {
  private static final String RATIS =
      "dev.marmot.shaded.ratis.server.impl.SnapshotInstallationHandler";
  private static final String DECLINED =
      "{}: Failed to notify StateMachine to InstallSnapshot. Exception: {}";
  private static final String FAILED = "{}: installSnapshot failed";

  @Test
  void ofRatisErrors_onlyTheDeclinedQuestionIsDropped() throws IOException {
    try (InputStream code =
        getClass().getResourceAsStream("/" + RATIS.replace('.', '/') + ".class")) {
      assertThat(new String(code.readAllBytes(), StandardCharsets.ISO_8859_1))
          .contains(DECLINED, FAILED);
    }

    assertThat(decide(RATIS, DECLINED)).isEqualTo(FilterReply.DENY);
    assertThat(decide(RATIS, FAILED)).isEqualTo(FilterReply.NEUTRAL);
    assertThat(decide("marmot", DECLINED)).isEqualTo(FilterReply.NEUTRAL);
  }

  private static FilterReply decide(String logger, String message) {
    return new RatisRetryFilter()
        .decide(
            new LoggingEvent(
                "", new LoggerContext().getLogger(logger), Level.ERROR, message, null, null));
  }
}
