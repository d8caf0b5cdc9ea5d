package dev.marmot.node.control.cli;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/**
 * Drops the error that Ratis logs when a node declines to catch up just now, as after a change of
 * leader. Declining is the only way to have Ratis ask again, and the node logs its reason itself.
 * {@code logback.xml} creates it. Thread-safe.
 */
public final class RatisRetryFilter extends Filter<ILoggingEvent> {
  @Override
  public FilterReply decide(ILoggingEvent line) {
    return line.getLoggerName().endsWith(".ratis.server.impl.SnapshotInstallationHandler")
            && String.valueOf(line.getMessage())
                .contains("Failed to notify StateMachine to InstallSnapshot")
        ? FilterReply.DENY
        : FilterReply.NEUTRAL;
  }
}
