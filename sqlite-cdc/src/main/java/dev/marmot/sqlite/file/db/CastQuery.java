package dev.marmot.sqlite.file.db;

import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.SqliteValue;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A statement whose parameters carry SQLite values of any storage class. Confined to the thread of
 * its connection.
 *
 * <p>Text is bound as a blob and cast, so that any bytes survive, in the database's own encoding.
 * Where a parameter is cast depends on the value, so there is one prepared form per pattern of
 * text, blobs and numbers; NULL fits any, so a table usually needs one or two.
 *
 * <p>A TEXT value may hold bytes that are not valid in the file's encoding, and Java's strings
 * would turn them into replacement characters. All files of a cluster have the same encoding, so
 * the bytes travel as they are.
 */
public final class CastQuery implements AutoCloseable {
  private static final int MAX_FORMS = 16;

  private final Connection connection;
  private final Template template;
  private final Map<Kinds, Query> forms = new LinkedHashMap<>(8, 0.75f, true);
  private Kinds lastKinds = new Kinds(List.of());
  private @Nullable Query last;

  public CastQuery(Connection connection, Template template) {
    this.connection = connection;
    this.template = template;
  }

  /** The form that fits the values, with parameters 1.. bound to them. */
  public Query bind(List<SqliteValue> given) throws SQLException {
    List<SqliteValue> values = ValueBytes.inMemory(given, ValueBytes.MAX_ROW_BYTES);
    Query query = last;
    if (query == null || !fits(values)) {
      query = form(values);
    }
    for (int i = 0, count = values.size(); i < count; i++) {
      query.bind(i + 1, values.get(i));
    }
    return query;
  }

  private boolean fits(List<SqliteValue> values) {
    for (int i = 0, count = values.size(); i < count; i++) {
      SqliteValue value = values.get(i);
      if (kind(value, lastKinds, i) != lastKinds.at(i)) {
        return false;
      }
    }
    return true;
  }

  /** NULL fits the last form, unless that assembles the value. */
  private static Kind kind(SqliteValue value, Kinds last, int place) {
    if (value instanceof SqliteValue.Int || value instanceof SqliteValue.Real) {
      return Kind.NUMBER;
    } else if (value instanceof SqliteValue.Text) {
      return Kind.TEXT;
    } else if (value instanceof LargeValue large) {
      return large.text() ? Kind.LARGE_TEXT : Kind.LARGE_BLOB;
    }
    return value instanceof SqliteValue.Blob || last.at(place).isLarge()
        ? Kind.BLOB
        : last.at(place);
  }

  private Query form(List<SqliteValue> values) throws SQLException {
    Kinds kinds =
        new Kinds(
            IntStream.range(0, values.size())
                .mapToObj(i -> kind(values.get(i), lastKinds, i))
                .toList());
    Query query = forms.get(kinds);
    if (query == null) {
      evict();
      String assembled =
          kinds.all().stream().anyMatch(Kind::isLarge) ? AssembledValue.sql(connection) : "";
      query = new Query(connection, template.sql(new Parameters(kinds, assembled)));
      forms.put(kinds, query);
    }
    lastKinds = kinds;
    last = query;
    return query;
  }

  private void evict() throws SQLException {
    if (forms.size() >= MAX_FORMS) {
      Iterator<Query> oldest = forms.values().iterator();
      Query query = oldest.next();
      oldest.remove();
      query.close();
    }
  }

  @Override
  public void close() throws SQLException {
    for (Query query : forms.values()) {
      query.close();
    }
    forms.clear();
    last = null;
  }

  private enum Kind {
    NUMBER,
    TEXT,
    BLOB,
    LARGE_TEXT,
    LARGE_BLOB;

    boolean isLarge() {
      return this == LARGE_TEXT || this == LARGE_BLOB;
    }
  }

  private record Kinds(List<Kind> all) {
    Kind at(int place) {
      return place < all.size() ? all.get(place) : Kind.NUMBER;
    }
  }

  /** The statement's text, given the text of each parameter (numbered from 1). */
  public interface Template {
    String sql(Parameters parameters);
  }

  /** What stands for each parameter, numbered from 1. Immutable. */
  public static final class Parameters {
    private final Kinds kinds;
    private final String assembled;

    private Parameters(Kinds kinds, String assembled) {
      this.kinds = kinds;
      this.assembled = assembled;
    }

    public String at(int parameter) {
      String bytes =
          kinds.at(parameter - 1).isLarge() ? assembled.formatted(parameter) : "?" + parameter;
      return isText(parameter) ? "CAST(" + bytes + " AS TEXT)" : bytes;
    }

    /** Whether the value is text (or NULL). */
    public boolean isText(int parameter) {
      return kinds.at(parameter - 1) == Kind.TEXT || kinds.at(parameter - 1) == Kind.LARGE_TEXT;
    }

    /** Whether the value is a blob (or NULL). */
    public boolean isBlob(int parameter) {
      return kinds.at(parameter - 1) == Kind.BLOB || kinds.at(parameter - 1) == Kind.LARGE_BLOB;
    }
  }
}
