package dev.marmot.node.control.events;

import dev.marmot.proto.v1.Event;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * The newest log lines of this process, for the control API. The program's logging backend fills
 * it. In an application that embeds a node it stays empty, and sets no level. Thread-safe.
 */
public final class EventLog {
  private static final int MOST = 1_000;
  private static final Deque<Event> EVENTS = new ArrayDeque<>();

  private static long newest;
  private static volatile Consumer<String> levelSetter = level -> {};

  private EventLog() {}

  /** Registers how the logging backend changes its level. */
  public static void onLevel(Consumer<String> setter) {
    levelSetter = setter;
  }

  /** Gives the event the next id and drops the oldest one if the log is full. */
  public static synchronized void add(Event.Builder event) {
    EVENTS.addLast(event.setId(++newest).build());
    if (EVENTS.size() > MOST) {
      EVENTS.removeFirst();
    }
  }

  /** Those with a larger id, oldest first, at most so many. */
  public static synchronized List<Event> after(long id, int limit) {
    return EVENTS.stream().filter(event -> event.getId() > id).limit(limit).toList();
  }

  /**
   * Sets from which level on this process logs.
   *
   * @return the level in upper case
   * @throws IllegalArgumentException when there is no such level
   */
  public static String level(String level) {
    String name = level.toUpperCase(Locale.ROOT);
    if (!List.of("ERROR", "WARN", "INFO", "DEBUG").contains(name)) {
      throw new IllegalArgumentException("must be ERROR, WARN, INFO or DEBUG");
    }
    levelSetter.accept(name);
    return name;
  }
}
