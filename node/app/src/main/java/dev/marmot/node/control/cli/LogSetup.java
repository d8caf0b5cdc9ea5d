package dev.marmot.node.control.cli;

import dev.marmot.node.control.events.EventLog;
import java.util.Map;
import org.slf4j.LoggerFactory;

/** How a node logs. Stateless. */
final class LogSetup {
  /** Read by logback.xml. */
  private static final String FORMAT = "marmot.log.format";

  private LogSetup() {}

  /** Before the first logger exists; the options are not checked yet. */
  static void beforeFirstLine(Map<String, String> options) {
    System.setProperty(
        FORMAT,
        "json".equalsIgnoreCase(options.getOrDefault("log-format", "").strip()) ? "JSON" : "TEXT");
  }

  /** The options can be used. {@code --verbose} counts more than they do. */
  static void checked(Map<String, String> options) {
    if (System.getProperty(Main.LOG_LEVEL) == null) {
      again(options);
    }
  }

  /** The options were read again: the level is what can change while a node runs. */
  static void again(Map<String, String> options) {
    var unusedFactory = LoggerFactory.getILoggerFactory(); // starts the EventAppender
    String unused = EventLog.level(options.getOrDefault("log-level", "info").strip());
  }
}
