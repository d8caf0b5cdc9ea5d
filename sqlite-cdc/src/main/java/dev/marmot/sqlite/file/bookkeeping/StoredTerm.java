package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The {@link WriterTerm} in {@code __marmot_meta}: number, primary, 0 or 1 for standby writes, then
 * pairs of a fenced node and its term, all separated by spaces. Pure functions of a connection.
 */
public final class StoredTerm {
  public static final String KEY = "term";

  private StoredTerm() {}

  public static WriterTerm load(Connection connection) throws SQLException {
    Optional<String> text =
        Statements.text(connection, "SELECT value FROM main.__marmot_meta WHERE key='" + KEY + "'");
    if (text.isEmpty()) {
      return WriterTerm.NONE;
    }
    long[] numbers = Stream.of(text.get().split(" ", -1)).mapToLong(Long::parseLong).toArray();
    Map<Integer, Long> fenced = new HashMap<>();
    for (int i = 3; i < numbers.length; i += 2) {
      fenced.put((int) numbers[i], numbers[i + 1]);
    }
    return new WriterTerm(numbers[0], (int) numbers[1], numbers[2] != 0, fenced);
  }

  /** In a transaction. */
  public static void save(Connection connection, WriterTerm term) throws SQLException {
    StringBuilder text =
        new StringBuilder(
            term.number() + " " + term.primary() + (term.standbyWrites() ? " 1" : " 0"));
    new TreeMap<>(term.fenced())
        .forEach((node, number) -> text.append(' ').append(node).append(' ').append(number));
    try (Query query =
        new Query(connection, "INSERT OR REPLACE INTO main.__marmot_meta VALUES(?1,?2)")) {
      query.bind(1, KEY).bind(2, text.toString()).update();
    }
  }
}
