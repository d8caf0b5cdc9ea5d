package dev.marmot.node.common.text;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.marmot.proto.v1.ColumnValue;
import java.util.HexFormat;
import java.util.List;

/**
 * Makes names and values safe for a terminal or a log. Control characters, line separators and
 * invisible formatting such as U+202E become the escapes of JSON, so escaping a JSON document keeps
 * its value. Escaping twice equals escaping once. Pure functions.
 */
public final class Escapes {
  private static final int ZERO_WIDTH_NON_JOINER = 0x200C;
  private static final int ZERO_WIDTH_JOINER = 0x200D;

  private Escapes() {}

  /** For text that must stay on one line. */
  public static String line(String text) {
    return escape(text, "");
  }

  /** For text whose line feeds and tabs are layout. */
  public static String lines(String text) {
    return escape(text, "\n\t");
  }

  /**
   * Applies {@link #line} to each string of a message, however deep. Column values stay as they
   * are, since their readers shorten, quote or split them first.
   */
  public static Message fields(Message message) {
    if (message instanceof ColumnValue) {
      return message;
    }
    Message.Builder escaped = message.toBuilder();
    message
        .getAllFields()
        .forEach(
            (field, value) -> {
              if (field.getType() == FieldDescriptor.Type.STRING
                  || field.getType() == FieldDescriptor.Type.MESSAGE) {
                escaped.setField(field, value(value));
              }
            });
    return escaped.build();
  }

  private static Object value(Object value) {
    if (value instanceof List<?> list) {
      return list.stream().map(Escapes::value).toList();
    }
    return value instanceof Message message ? fields(message) : line(value.toString());
  }

  private static String escape(String text, String kept) {
    if (text.codePoints().noneMatch(point -> isUnsafe(point, kept))) {
      return text;
    }
    StringBuilder escaped = new StringBuilder();
    text.codePoints()
        .forEach(
            point ->
                escaped.append(isUnsafe(point, kept) ? code(point) : Character.toString(point)));
    return escaped.toString();
  }

  /** Emoji and Persian words need the two joiners. */
  private static boolean isUnsafe(int point, String kept) {
    return switch (Character.getType(point)) {
      case Character.CONTROL -> kept.indexOf(point) < 0;
      case Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR -> true;
      case Character.FORMAT -> point != ZERO_WIDTH_JOINER && point != ZERO_WIDTH_NON_JOINER;
      default -> false;
    };
  }

  private static String code(int point) {
    int named = "\n\r\t".indexOf(point);
    if (named >= 0) {
      return "\\" + "nrt".charAt(named);
    }
    StringBuilder code = new StringBuilder();
    for (char unit : Character.toChars(point)) {
      code.append("\\u").append(HexFormat.of().toHexDigits(unit));
    }
    return code.toString();
  }
}
