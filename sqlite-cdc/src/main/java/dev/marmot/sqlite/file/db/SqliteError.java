package dev.marmot.sqlite.file.db;

import java.sql.SQLException;
import java.util.Locale;
import java.util.stream.Stream;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** What an error of SQLite means for the store. Pure functions. */
public final class SqliteError {
  private SqliteError() {}

  /**
   * Whether SQLite refused one row for what it holds: a constraint, a type, its size, or a
   * statement that cannot be prepared because the table needs a function that Marmot does not have.
   */
  public static boolean refusesRow(SQLException e) {
    return switch (primaryCode(e)) {
      case 1, 18, 19, 20 -> true;
      default -> false;
    };
  }

  /**
   * Whether a virtual table that a trigger writes is damaged, such as a search index that misses
   * the row that is to leave it. The statement is undone, the transaction is sound.
   */
  public static boolean isDamagedIndex(SQLException e) {
    return e instanceof SQLiteException sqlite
        && sqlite.getResultCode() == SQLiteErrorCode.SQLITE_CORRUPT_VTAB;
  }

  /** Whether the statement itself cannot run here, whatever the row: it lacks a function. */
  public static boolean isStatementFault(SQLException e) {
    return primaryCode(e) == 1;
  }

  /** Whether the statement needs something that only the application's SQLite has. */
  public static boolean lacksExtension(SQLException e) {
    return Stream.of(
            "no such function",
            "no such module",
            "no such tokenizer",
            "unknown tokenizer",
            "fts5 tokenizer error")
        .anyMatch(reason(e)::contains);
  }

  /** Whether values of rows break a constraint, such as that of a UNIQUE index that is created. */
  public static boolean breaksConstraint(SQLException e) {
    int code = primaryCode(e);
    return code == 19 || code == 20; // the second: a rowid that is no number
  }

  /** Whether the file begins as no database does. */
  public static boolean isNoDatabase(SQLException e) {
    return primaryCode(e) == 26;
  }

  public static boolean isBusy(SQLException e) {
    int code = primaryCode(e);
    return code == 5 || code == 6;
  }

  private static int primaryCode(SQLException e) {
    if (e instanceof SQLiteException sqlite) {
      return sqlite.getResultCode().code & 0xff;
    }
    return e.getErrorCode() & 0xff;
  }

  /** SQLite's own words, without the driver's frame around them. */
  public static String reason(SQLException e) {
    String message = String.valueOf(e.getMessage());
    int from = message.indexOf('(');
    return from > 0 && message.endsWith(")") && message.startsWith("[")
        ? message.substring(from + 1, message.length() - 1).strip()
        : message.toLowerCase(Locale.ROOT);
  }
}
