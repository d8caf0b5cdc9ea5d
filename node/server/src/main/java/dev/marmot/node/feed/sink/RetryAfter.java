package dev.marmot.node.feed.sink;

import java.math.BigInteger;
import java.net.http.HttpHeaders;
import java.text.ParsePosition;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Reads the header {@code Retry-After} (RFC 9110, section 10.2.3). Pure functions. */
final class RetryAfter {
  /** A wrong header must not stop a sink until its changes are no longer retained. */
  static final Duration LONGEST = Duration.ofHours(1);

  private static final List<DateTimeFormatter> DATES =
      List.of(
          DateTimeFormatter.RFC_1123_DATE_TIME,
          obsolete("EEEE, dd-MMM-yy HH:mm:ss 'GMT'"),
          obsolete("EEE MMM ppd HH:mm:ss yyyy"));

  private RetryAfter() {}

  private static DateTimeFormatter obsolete(String pattern) {
    return DateTimeFormatter.ofPattern(pattern, Locale.US).withZone(ZoneOffset.UTC);
  }

  /** Zero without a valid header. A date counts by the receiver's clock, if it sends that. */
  static Duration of(HttpHeaders headers, Instant now) {
    String value = headers.firstValue("Retry-After").orElse("").strip();
    Instant sent = headers.firstValue("Date").flatMap(RetryAfter::date).orElse(now);
    BigInteger seconds =
        value.matches("[0-9]+")
            ? new BigInteger(value)
            : BigInteger.valueOf(date(value).orElse(sent).getEpochSecond() - sent.getEpochSecond());
    return Duration.ofSeconds(
        seconds.max(BigInteger.ZERO).min(BigInteger.valueOf(LONGEST.toSeconds())).longValue());
  }

  private static Optional<Instant> date(String text) {
    try {
      return DATES.stream()
          .filter(format -> format.parseUnresolved(text, new ParsePosition(0)) != null)
          .findFirst()
          .map(format -> format.parse(text, Instant::from));
    } catch (DateTimeParseException e) { // such as 31 February: the usual backoff applies
      return Optional.empty();
    }
  }
}
