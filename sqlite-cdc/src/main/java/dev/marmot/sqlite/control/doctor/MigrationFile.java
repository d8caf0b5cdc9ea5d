package dev.marmot.sqlite.control.doctor;

import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** The part of a migration file that a tool runs on the way up. Pure. */
final class MigrationFile {
  /** As goose, sql-migrate and dbmate write it. */
  private static final Pattern SECTION =
      Pattern.compile("(?im)^\\h*--\\h*(?:\\+goose\\h+|\\+migrate\\h+|migrate:)(up|down)\\b.*$");

  /** Commands of the sqlite3 shell that change no table. */
  private static final Pattern SETTING =
      Pattern.compile("(?m)^\\.(?:timeout|bail|echo|timer|changes|print|headers?|mode)\\b.*$");

  private MigrationFile() {}

  static String up(String file) {
    StringBuilder up = new StringBuilder();
    boolean runs = true;
    int from = 0;
    for (MatchResult section : SECTION.matcher(file).results().toList()) {
      up.append(file, from, runs ? section.start() : from);
      runs = section.group(1).equalsIgnoreCase("up");
      from = section.end();
    }
    return SETTING.matcher(up.append(file, from, runs ? file.length() : from)).replaceAll("");
  }
}
