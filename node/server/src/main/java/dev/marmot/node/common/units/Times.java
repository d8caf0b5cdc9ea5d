package dev.marmot.node.common.units;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Points in time as operators write them, and as SQLite, PostgreSQL, Go, git and {@code date -Is}
 * print them. The year comes first, and a time without a zone is UTC. Pure functions.
 */
public final class Times {
  private static final String FORM =
      "must be a time such as '2026-11-28 05:00:30' (UTC), 2026-11-28T06:00+01:00 or '10m ago'";
  private static final Pattern TEXT =
      Pattern.compile(
          "(?i)([0-9]{4})[-/]([0-9]{1,2})[-/]([0-9]{1,2})"
              + "(?:(?:T|\\h+)([0-9]{1,2}:[0-9]{2}(?::[0-9]{2}(?:[.,][0-9]{0,9})?)?)\\h*(.*))?");

  /** Go prints the zone's abbreviation after the offset. */
  private static final Pattern OFFSET =
      Pattern.compile("(?i)(?:UTC|GMT)?([-+][0-9:]+)(?:\\h+[A-Z]{3,5})?");

  private static final Pattern AGO = Pattern.compile("(?i)(.+)\\hago");

  private Times() {}

  /**
   * Reads a date with or without a time, {@code @} and Unix seconds, or a duration and {@code ago}.
   */
  public static Instant parse(String given, Instant now) {
    String text = given.strip();
    Matcher ago = AGO.matcher(text);
    if (ago.matches()) {
      return now.minus(Durations.parse(ago.group(1)));
    }
    if (text.matches("@[0-9]{1,11}")) {
      return Instant.ofEpochSecond(Long.parseLong(text.substring(1)));
    }
    Matcher parts = TEXT.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(FORM);
    }
    try {
      LocalDate date =
          LocalDate.of(
              Integer.parseInt(parts.group(1)),
              Integer.parseInt(parts.group(2)),
              Integer.parseInt(parts.group(3)));
      return instant(date.atTime(time(parts.group(4))), zone(parts.group(5)));
    } catch (DateTimeException e) {
      throw new IllegalArgumentException(FORM + "; " + e.getMessage(), e);
    }
  }

  private static LocalTime time(@Nullable String text) {
    return text == null
        ? LocalTime.MIDNIGHT
        : LocalTime.parse((text.indexOf(':') == 1 ? "0" : "") + text.replace(',', '.'));
  }

  /** An abbreviation is refused: CST and IST each name several zones. */
  private static ZoneId zone(@Nullable String text) {
    if (text == null || text.toUpperCase(Locale.ROOT).matches("|Z|UTC|GMT")) {
      return ZoneOffset.UTC;
    }
    Matcher offset = OFFSET.matcher(text);
    if (offset.matches()) {
      return ZoneOffset.of(offset.group(1));
    }
    if (!text.contains("/")) {
      throw new IllegalArgumentException(
          "must end with UTC, an offset such as +01:00, or a region such as Europe/Berlin");
    }
    return ZoneId.of(text);
  }

  private static Instant instant(LocalDateTime local, ZoneId zone) {
    List<ZoneOffset> offsets = zone.getRules().getValidOffsets(local);
    if (offsets.size() != 1) {
      throw new IllegalArgumentException(
          "must have an offset such as +01:00, because the clocks of %s change at that time"
              .formatted(zone));
    }
    return local.toInstant(offsets.get(0));
  }
}
