package dev.marmot.node.events;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.marmot.proto.v1.Event;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the newest lines of the log for the control pane: each says that something changed.
 * Thread-safe. {@code logback.xml} makes the one that there is.
 */
public final class EventLog extends AppenderBase<ILoggingEvent> {
  private static final String NAME = "EVENTS";
  private static final String OURS = "dev.marmot";
  private static final int MOST = 1_000;

  private final Deque<Event> events = new ArrayDeque<>();
  private long newest;

  /** Those with a larger id, oldest first, at most so many. */
  public static List<Event> after(long id, int limit) {
    // An application that embeds a node may log in another way.
    return LoggerFactory.getILoggerFactory() instanceof LoggerContext context
            && context.getLogger(OURS).getAppender(NAME) instanceof EventLog log
        ? log.read(id, limit)
        : List.of();
  }

  /**
   * Sets from which level on this process logs.
   *
   * @return the level; {@code level} itself where nothing can be set
   * @throws IllegalArgumentException when there is no such level
   */
  public static String level(String level) {
    String name = level.toUpperCase(Locale.ROOT);
    if (!List.of("ERROR", "WARN", "INFO", "DEBUG").contains(name)) {
      throw new IllegalArgumentException("must be ERROR, WARN, INFO or DEBUG");
    }
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      for (String logger : List.of(OURS, "marmot")) {
        context.getLogger(logger).setLevel(Level.valueOf(name));
      }
      // Libraries speak, too, then. Their own DEBUG and TRACE lines would hold whole log entries,
      // and so rows.
      boolean debug = name.equals("DEBUG");
      context.getLogger(Logger.ROOT_LOGGER_NAME).setLevel(debug ? Level.INFO : Level.WARN);
      context.getLogger("org.apache.ratis").setLevel(debug ? Level.INFO : Level.ERROR);
      context
          .getLogger("org.apache.ratis.server.RaftServer$Division")
          .setLevel(debug ? Level.INFO : Level.OFF);
    }
    return name;
  }

  @Override
  protected void append(ILoggingEvent line) {
    if (line.getLevel().isGreaterOrEqual(Level.INFO)) {
      String logger = line.getLoggerName();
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
      add(event);
    }
  }

  private synchronized void add(Event.Builder event) {
    events.addLast(event.setId(++newest).build());
    if (events.size() > MOST) {
      events.removeFirst();
    }
  }

  private synchronized List<Event> read(long after, int limit) {
    return events.stream().filter(event -> event.getId() > after).limit(limit).toList();
  }
}
