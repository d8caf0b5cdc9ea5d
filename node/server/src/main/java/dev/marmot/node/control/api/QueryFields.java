package dev.marmot.node.control.api;

import com.google.common.base.CaseFormat;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import dev.marmot.node.common.units.Durations;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The parameters of an address as the fields of a request: see {@code control.proto}. Pure. */
final class QueryFields {
  private static final String MILLIS = "Millis";

  private QueryFields() {}

  /**
   * Reads a request; what is not given keeps its default.
   *
   * @param parameters by name; null for one that is not given
   * @throws ControlException when one cannot be read
   */
  static DynamicMessage read(Descriptor type, Function<String, @Nullable String> parameters) {
    for (String removed : type.toProto().getReservedNameList()) {
      // To ignore it could do the opposite of what the caller wants.
      String name = CaseFormat.LOWER_UNDERSCORE.to(CaseFormat.LOWER_CAMEL, removed);
      if (parameters.apply(name) != null) {
        throw new ControlException(Kind.INVALID, name + ": unknown parameter");
      }
    }
    DynamicMessage.Builder request = DynamicMessage.newBuilder(type);
    for (FieldDescriptor field : type.getFields()) {
      String name = name(field);
      String text = parameters.apply(name);
      if (text != null) {
        try {
          request.setField(field, value(field, text));
        } catch (NumberFormatException e) {
          String least = field.getType() == FieldDescriptor.Type.UINT32 ? " from 0" : "";
          throw invalid(name, "must be a whole number%s (got %s)".formatted(least, text), e);
        } catch (IllegalArgumentException e) {
          String why = String.valueOf(e.getMessage());
          throw invalid(name, field.isRepeated() ? why : why + " (got " + text + ")", e);
        }
      }
    }
    return request.build();
  }

  /** The parameter that gives a field. */
  static String name(FieldDescriptor field) {
    return field.getJsonName().replaceAll(MILLIS + "$", "");
  }

  private static ControlException invalid(String name, String why, Throwable cause) {
    return new ControlException(Kind.INVALID, name + ": " + why, cause);
  }

  private static Object value(FieldDescriptor field, String text) {
    if (field.isRepeated()) {
      return text.isEmpty() ? List.of() : ShardRanges.parse(text);
    }
    if (field.getJsonName().endsWith(MILLIS)) {
      return text.isEmpty() ? 0L : Durations.parse(text).toMillis();
    }
    return switch (field.getType()) {
      case UINT32 -> Integer.parseUnsignedInt(text);
      case UINT64 -> Long.parseLong(text);
      case BOOL -> flag(text);
      case STRING -> text;
      default -> throw new IllegalStateException("no parameter can be " + field);
    };
  }

  /** Only the two words that the OpenAPI description allows. */
  private static boolean flag(String text) {
    if (!text.equals("true") && !text.equals("false")) {
      throw new IllegalArgumentException("must be true or false");
    }
    return text.equals("true");
  }
}
