package dev.marmot.node.feed.event;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;

/** Fits table names into the identifiers of other systems. Pure functions. */
public final class PercentEncoding {
  private static final HexFormat BYTES = HexFormat.of().withPrefix("%").withUpperCase();

  private PercentEncoding() {}

  /** Replaces each match by its UTF-8 bytes, as in {@code %C3%A4}. */
  public static String encode(String text, Pattern forbidden) {
    return forbidden
        .matcher(text)
        .replaceAll(found -> BYTES.formatHex(found.group().getBytes(StandardCharsets.UTF_8)));
  }
}
