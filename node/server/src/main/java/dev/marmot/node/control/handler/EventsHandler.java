package dev.marmot.node.control.handler;

import dev.marmot.node.common.calls.Limits;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.events.EventLog;
import dev.marmot.proto.v1.EventsReply;
import dev.marmot.proto.v1.EventsRequest;
import dev.marmot.proto.v1.SetLogLevelReply;
import dev.marmot.proto.v1.SetLogLevelRequest;
import dev.marmot.proto.v1.ThreadsReply;
import dev.marmot.proto.v1.ThreadsRequest;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;

/** What this process logs. Stateless. */
final class EventsHandler {
  private EventsHandler() {}

  static EventsReply page(EventsRequest request) {
    int limit = Limits.page(request.getAfter(), request.getLimit());
    return EventsReply.newBuilder().addAllEvents(EventLog.after(request.getAfter(), limit)).build();
  }

  static ThreadsReply threads(ThreadsRequest request) {
    StringBuilder dump = new StringBuilder();
    for (ThreadInfo thread : ManagementFactory.getThreadMXBean().dumpAllThreads(true, true)) {
      dump.append(thread);
    }
    return ThreadsReply.newBuilder().setDump(dump.toString()).build();
  }

  static SetLogLevelReply level(SetLogLevelRequest request) {
    try {
      return SetLogLevelReply.newBuilder().setLevel(EventLog.level(request.getLevel())).build();
    } catch (IllegalArgumentException e) {
      throw new ControlException(
          Kind.INVALID, "level: %s (got %s)".formatted(e.getMessage(), request.getLevel()), e);
    }
  }
}
