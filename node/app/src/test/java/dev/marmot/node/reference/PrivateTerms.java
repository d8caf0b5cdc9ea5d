package dev.marmot.node.reference;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** The words that texts for users replace with the standard terms of the glossary. */
public final class PrivateTerms {
  static final Pattern PATTERN =
      Pattern.compile(
          "(?i)\\b(?:hook(?:s|ed)?|panes?|web page|delays?|processor time"
              + "|there and back|ordered last stays|not ordered yet|what was there|the pin|echo(?:es)?"
              + "|resting|rests|floors?|purg(?:e[sd]?|ing)|held|parked|hidden|adoption|without room"
              + "|set back|g[ai]ves? way|mend(?:s|ed)|tells|somebody|whoever|nobody)\\b|\\b99 %");

  /** Code spans, flags, routes and environment variables. */
  private static final Pattern LITERAL_NAME =
      Pattern.compile("`[^`]*`|--[a-z-]+|/api/\\S+|\\bMARMOT_\\w+");

  private PrivateTerms() {}

  /** Returns the private terms that a text uses outside literal names. */
  public static List<String> in(String text) {
    String prose = LITERAL_NAME.matcher(text).replaceAll("_").replaceAll("\\s+", " ");
    return PATTERN.matcher(prose).results().map(MatchResult::group).toList();
  }
}
