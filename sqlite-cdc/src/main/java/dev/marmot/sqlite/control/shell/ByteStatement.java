package dev.marmot.sqlite.control.shell;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.HexFormat;
import org.sqlite.core.Codes;
import org.sqlite.core.DB;
import org.sqlite.core.NativeDB;
import org.sqlite.core.SafeStmtPtr;

/**
 * A statement whose text and results are bytes. JDBC passes both as strings, which cannot hold text
 * that is not UTF-8, so this calls two native methods of the driver directly. Confined to one
 * thread.
 */
final class ByteStatement implements AutoCloseable {
  private static final Method PREPARE = method("prepare_utf8", byte[].class);
  private static final Method TEXT = method("column_text_utf8", long.class, int.class);

  private final DB db;
  private final long pointer;

  ByteStatement(DB db, byte[] sql) throws SQLException {
    this.db = db;
    this.pointer = (Long) call(PREPARE, new Object[] {sql});
  }

  private static Method method(String name, Class<?>... parameters) {
    try {
      Method method = NativeDB.class.getDeclaredMethod(name, parameters);
      method.setAccessible(true);
      return method;
    } catch (NoSuchMethodException e) {
      throw new IllegalStateException("cannot run SQL: this sqlite-jdbc lacks " + name, e);
    }
  }

  private Object call(Method method, Object... arguments) throws SQLException {
    try {
      return method.invoke(db, arguments);
    } catch (InvocationTargetException | IllegalAccessException e) {
      throw e.getCause() instanceof SQLException refused
          ? refused
          : new SQLException(String.valueOf(e.getCause()), e);
    }
  }

  /** Runs the statement up to its next row; false at its end. */
  boolean step() throws SQLException {
    int code = db.step(pointer);
    if (code != Codes.SQLITE_ROW && code != Codes.SQLITE_DONE) {
      db.throwex(code);
    }
    return code == Codes.SQLITE_ROW;
  }

  int columns() throws SQLException {
    return db.column_count(pointer);
  }

  /** A value of the current row: text as it is stored, a blob as a literal, NULL as nothing. */
  byte[] value(int column) throws SQLException {
    return switch (db.column_type(pointer, column)) {
      case Codes.SQLITE_NULL -> new byte[0];
      case Codes.SQLITE_FLOAT -> ascii(Double.toString(db.column_double(pointer, column)));
      case Codes.SQLITE_BLOB ->
          ascii("x'" + HexFormat.of().formatHex(db.column_blob(pointer, column)) + "'");
      default -> {
        ByteBuffer text = (ByteBuffer) call(TEXT, pointer, column);
        byte[] bytes = new byte[text.remaining()];
        text.get(bytes);
        yield bytes;
      }
    };
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @Override
  public void close() throws SQLException {
    var unused = new SafeStmtPtr(db, pointer).close(); // repeats the error of the last step
  }
}
