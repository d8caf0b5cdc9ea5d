package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.file.db.OwnTable;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** How names are written in SQL text, and when SQLite takes two names for one. Pure. */
public final class Sql {
  /** First characters of the names of everything that Marmot creates in a file. */
  public static final String OWN_PREFIX = "__marmot_";

  /**
   * With the indexes on them, the table of a backup, the triggers that refuse writes, and the
   * tables of key runs and oversized rows in files and backups of earlier formats.
   */
  private static final Set<String> OWN_TABLES =
      Stream.concat(
              Stream.of(
                      "backup",
                      "conflict_place",
                      "moved_place",
                      "standby",
                      "merge",
                      "sequence",
                      "held_back")
                  .map(OWN_PREFIX::concat),
              Stream.of(OwnTable.values()).map(OwnTable::sqlName))
          .collect(Collectors.toUnmodifiableSet());

  /** The table that a file has while its tables have key blocks. */
  public static final String KEY_BLOCKS = OWN_PREFIX + "_block";

  private static final Pattern HOOK = Pattern.compile("\\d{1,18}_[a-z0-9]+");

  /** Tables that are exchanged for others, with their indexes. */
  private static final Pattern COPY = Pattern.compile("(new|old)_[0-9a-f]{1,16}(_\\d+)?");

  private static final Pattern STANDBY = Pattern.compile("standby_[0-9]+_[iud]");

  private static final Set<String> COLLATIONS = Set.of("binary", "nocase", "rtrim");

  /** The name under which an installation attaches its snapshot to the write connection. */
  public static final String SNAPSHOT = OWN_PREFIX + "snapshot";

  private Sql() {}

  /** Whether every SQLite has this collation. */
  public static boolean isBuiltInCollation(String name) {
    return COLLATIONS.contains(fold(name));
  }

  /** The name as a quoted identifier. */
  public static String quote(String name) {
    return '"' + name.replace("\"", "\"\"") + '"';
  }

  /** The text as a string literal. */
  public static String literal(String text) {
    return "'" + text.replace("'", "''") + "'";
  }

  /**
   * The rowid's name as it stands in SQL: bare, because a quoted name that no column has would be
   * taken for a string by some libraries; a column's name is quoted.
   */
  public static String rowid(String rowidName) {
    return isRowidName(rowidName) ? rowidName : quote(rowidName);
  }

  /**
   * The condition that two values have the same storage class and the same bits. The operator +
   * takes away the affinities of columns. Only numbers of two classes can be equal, and a division
   * tells them apart sooner than {@code typeof}. {@code atan2} tells -0.0 from 0.0.
   */
  public static String identical(String one, String other) {
    return ("(+%1$s COLLATE BINARY IS +%2$s AND (+%1$s COLLATE BINARY>='' OR (%1$s*0+1)/2 IS (%2$s*0+1)/2"
            + " AND (+%1$s COLLATE BINARY IS NOT 0 OR atan2(0.0,%1$s)=atan2(0.0,%2$s))))")
        .formatted(one, other);
  }

  /** Joins terms as a balanced tree: SQLite bounds the depth of an expression at 1,000. */
  public static String balanced(List<String> terms, String operator) {
    int half = terms.size() / 2;
    return terms.size() == 1
        ? terms.get(0)
        : "(%s %s %s)"
            .formatted(
                balanced(terms.subList(0, half), operator),
                operator,
                balanced(terms.subList(half, terms.size()), operator));
  }

  /** The name in the form by which SQLite compares names: without ASCII case. */
  public static String fold(String name) {
    for (int i = 0; i < name.length(); i++) {
      char c = name.charAt(i);
      if (c >= 'A' && c <= 'Z') {
        return foldFrom(name, i);
      }
    }
    return name;
  }

  /** Whether the object is Marmot's own: one of its tables or hooks, or what 0.3 to 0.8 left. */
  public static boolean isOwn(String name) {
    if (!name.startsWith(OWN_PREFIX)) {
      return false;
    }
    String rest = name.substring(OWN_PREFIX.length());
    return OWN_TABLES.contains(name)
        || rest.startsWith("_")
        || HOOK.matcher(rest).matches()
        || STANDBY.matcher(rest).matches()
        || COPY.matcher(rest).matches();
  }

  /** Whether the name looks as if it were Marmot's. */
  static boolean isReserved(String name) {
    return fold(name).startsWith(OWN_PREFIX);
  }

  static boolean isRowidName(String name) {
    String folded = name.toLowerCase(Locale.ROOT);
    return folded.equals("rowid") || folded.equals("_rowid_") || folded.equals("oid");
  }

  private static String foldFrom(String name, int from) {
    char[] chars = name.toCharArray();
    for (int i = from; i < chars.length; i++) {
      if (chars[i] >= 'A' && chars[i] <= 'Z') {
        chars[i] = (char) (chars[i] + ('a' - 'A'));
      }
    }
    return new String(chars);
  }

  /** As sqlite.org/datatype3.html, section 3.1, derives it from the name of a type. */
  public static String affinityOf(String type) {
    String upper = type.toUpperCase(Locale.ROOT);
    if (upper.contains("INT")) {
      return "INTEGER";
    }
    if (upper.contains("CHAR") || upper.contains("CLOB") || upper.contains("TEXT")) {
      return "TEXT";
    }
    if (upper.isEmpty() || upper.contains("BLOB")) {
      return "BLOB";
    }
    boolean real = upper.contains("REAL") || upper.contains("FLOA") || upper.contains("DOUB");
    return real ? "REAL" : "NUMERIC";
  }

  /**
   * The condition that no row of a query equals these columns. For several columns, {@code NOT IN}
   * reads all those rows after each miss, to tell false from NULL.
   */
  public static String notIn(String columns, String query) {
    return "CASE WHEN (" + columns + ") IN (" + query + ") THEN 0 ELSE 1 END";
  }
}
