package dev.marmot.node.control.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.marmot.node.control.events.EventLog;
import dev.marmot.proto.v1.Event;
import java.util.List;
import java.util.stream.Collectors;
import org.slf4j.Logger;

/** Connects Logback to the {@link EventLog}. {@code logback.xml} creates it. Thread-safe. */
public final class EventAppender extends AppenderBase<ILoggingEvent> {
  private static final String RATIS = "dev.marmot.shaded.ratis";

  @Override
  public void start() {
    super.start();
    EventLog.onLevel(this::setLevel);
  }

  private void setLevel(String name) {
    LoggerContext loggers = (LoggerContext) getContext();
    for (String logger : List.of("dev.marmot", "marmot")) {
      loggers.getLogger(logger).setLevel(Level.valueOf(name));
    }
    // Libraries stay at INFO: their DEBUG and TRACE lines hold whole log entries, and so rows.
    boolean debug = name.equals("DEBUG");
    loggers.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(debug ? Level.INFO : Level.WARN);
    loggers.getLogger(RATIS).setLevel(debug ? Level.INFO : Level.ERROR);
    loggers
        .getLogger(RATIS + ".server.RaftServer$Division")
        .setLevel(debug ? Level.INFO : Level.OFF);
  }

  @Override
  protected void append(ILoggingEvent line) {
    String logger = line.getLoggerName();
    if (line.getLevel().isGreaterOrEqual(Level.INFO) && !logger.startsWith(RATIS)) {
      Event.Builder event =
          Event.newBuilder()
              .setTimeMillis(line.getTimeStamp())
              .setLevel(line.getLevel().toString())
              .setSource(logger.substring(logger.lastIndexOf('.') + 1))
              .setWhat(String.valueOf(line.getFormattedMessage()));
      if (line.getKeyValuePairs() != null) {
        event.setDetails(
            line.getKeyValuePairs().stream()
                .map(pair -> pair.key + "=" + pair.value)
                .collect(Collectors.joining(", ")));
      }
      EventLog.add(event);
    }
  }
}
