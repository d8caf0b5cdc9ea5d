package dev.marmot.node.control.cli;

import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import dev.marmot.node.common.text.Escapes;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Writes each log event as one line and perhaps a stack trace, so that no name or value can forge a
 * line or control a terminal. {@code logback.xml} creates it. Thread-safe.
 */
public final class LogLayout extends PatternLayout {
  @Override
  public String doLayout(ILoggingEvent event) {
    IThrowableProxy thrown = event.getThrowableProxy();
    return Escapes.line(super.doLayout(event)) + "\n" + (thrown == null ? "" : stackTrace(thrown));
  }

  /** Each message stays on the line of its exception. */
  static String stackTrace(IThrowableProxy thrown) {
    String trace = ThrowableProxyUtil.asString(thrown);
    // A wrapper's message often contains that of its cause.
    for (String message :
        messages(thrown).sorted(Comparator.comparingInt(String::length).reversed()).toList()) {
      trace = trace.replace(": " + message, ": " + Escapes.line(message));
    }
    return Escapes.lines(trace);
  }

  private static Stream<String> messages(IThrowableProxy thrown) {
    Stream<IThrowableProxy> inner =
        Stream.concat(
            Stream.ofNullable(thrown.getCause()),
            Stream.of(Objects.requireNonNullElse(thrown.getSuppressed(), new IThrowableProxy[0])));
    return Stream.concat(
        Stream.ofNullable(thrown.getMessage()), inner.flatMap(LogLayout::messages));
  }

  /** For {@code --log-format json}: JSON itself escapes only the ASCII control characters. */
  public static final class Json extends JsonEncoder {
    @Override
    public byte[] encode(ILoggingEvent event) {
      return Escapes.lines(new String(super.encode(event), StandardCharsets.UTF_8))
          .getBytes(StandardCharsets.UTF_8);
    }
  }
}
