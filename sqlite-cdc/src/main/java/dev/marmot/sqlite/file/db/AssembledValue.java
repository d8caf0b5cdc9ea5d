package dev.marmot.sqlite.file.db;

import dev.marmot.sqlite.LargeValue;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.sqlite.Function;

/**
 * Gives SQLite a value that does not fit the heap. The driver binds only whole arrays, so a
 * subquery joins the slices that this SQL function reads. Confined to its connection.
 */
public final class AssembledValue extends Function {
  private static final String NAME = "__marmot_slice";

  /** SQLITE_DIRECTONLY: no trigger, view or index of the application can call it. */
  private static final int DIRECT_ONLY = 0x80000;

  private AssembledValue() {}

  /** The expression for such a BLOB, as a format that takes the number of its parameter. */
  public static String sql(Connection connection) throws SQLException {
    if (Statements.number(
            connection, "SELECT 1 FROM pragma_function_list WHERE name='" + NAME + "'")
        == 0) {
      create(connection, NAME, new AssembledValue(), 1, DIRECT_ONLY);
    }
    // group_concat works in UTF-8, and would convert the bytes of any other file.
    String joined =
        Statements.text(connection, "PRAGMA main.encoding").orElseThrow().equals("UTF-8")
            ? "CAST(group_concat(%s(value),'') AS BLOB)"
            : "unhex(group_concat(hex(%s(value)),''))";
    return "(SELECT " + joined.formatted(NAME) + " FROM json_each(?%d))";
  }

  /** What is bound to that parameter: a JSON array that names the slices. */
  public static String parameter(LargeValue value) {
    if (!ValueBytes.exist(value)) {
      throw ValueBytes.missing(value);
    }
    return IntStream.range(0, value.pieces())
        .mapToObj(i -> "\"%s %d %d\"".formatted(value.digest(), value.length(), i))
        .collect(Collectors.joining(",", "[", "]"));
  }

  @Override
  protected void xFunc() throws SQLException {
    String[] name = value_text(0).split(" ", 3);
    LargeValue value = new LargeValue(false, Long.parseLong(name[1]), name[0]);
    result(ValueBytes.slice(value, Integer.parseInt(name[2])));
  }
}
