package dev.marmot.sqlite.control.shell;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Locale;
import java.util.Optional;

/**
 * Splits a stream into statements by the rules of {@code sqlite3_complete()}: a semicolon ends one,
 * except in a literal, a quoted name, a comment or a trigger's body. It changes no byte, and reads
 * nothing beyond that semicolon, so a person can type the input. Confined to one thread.
 */
final class SqlScript {
  /** Twice a hex literal of the default row limit, and safe in the default heap. */
  static final int MOST_MEBIBYTES = 32;

  private static final int NONE = -2;
  private static final int LONGEST_KEYWORD = "TEMPORARY".length();
  private static final String BYTE_ORDER_MARK = "\u00EF\u00BB\u00BF";

  private final InputStream in;
  private ByteArrayOutputStream text = new ByteArrayOutputStream();
  private int ahead = NONE;
  private long line = 1;
  private long firstLine = 1;

  /** How far a statement is. */
  private enum State {
    EMPTY,
    EXPLAIN,
    CREATE,
    ORDINARY,
    TRIGGER,
    TRIGGER_SEMICOLON,
    TRIGGER_END,
    COMPLETE;

    State after(String token) {
      boolean semicolon = token.equals(";");
      return switch (this) {
        case TRIGGER -> semicolon ? TRIGGER_SEMICOLON : TRIGGER;
        case TRIGGER_SEMICOLON -> semicolon ? this : token.equals("END") ? TRIGGER_END : TRIGGER;
        case TRIGGER_END -> semicolon ? COMPLETE : TRIGGER;
        default -> semicolon ? (this == EMPTY ? EMPTY : COMPLETE) : afterWord(token);
      };
    }

    private State afterWord(String word) {
      return switch (word) {
        case "EXPLAIN" -> this == EMPTY ? EXPLAIN : ORDINARY;
        case "QUERY", "PLAN" -> this == EXPLAIN ? EXPLAIN : ORDINARY;
        case "CREATE" -> this == EMPTY || this == EXPLAIN ? CREATE : ORDINARY;
        case "TEMP", "TEMPORARY" -> this == CREATE ? CREATE : ORDINARY;
        case "TRIGGER" -> this == CREATE ? TRIGGER : ORDINARY;
        default -> ORDINARY;
      };
    }
  }

  SqlScript(InputStream in) {
    this.in = in;
  }

  /** The line on which the latest statement starts. */
  long line() {
    return firstLine;
  }

  /**
   * The next statement, from its first token on; the last needs no semicolon.
   *
   * @throws IllegalArgumentException if it is too large or has a NUL byte
   */
  Optional<byte[]> next() throws IOException {
    text = new ByteArrayOutputStream();
    State state = State.EMPTY;
    while (state != State.COMPLETE) {
      if (state == State.EMPTY) {
        text.reset();
        firstLine = line;
      }
      if (peek() < 0) {
        break;
      }
      String token = token();
      state = token.isEmpty() ? state : state.after(token);
    }
    return state == State.EMPTY ? Optional.empty() : Optional.of(text.toByteArray());
  }

  /**
   * A word in upper case, or the first character of another token; empty for blanks and comments.
   */
  private String token() throws IOException {
    int first = take();
    if (first == '-' && peek() == '-') {
      takeThrough('\n');
      return "";
    } else if (first == '/' && peek() == '*') {
      blockComment();
      return "";
    } else if (isWord(first)) {
      return word(first);
    } else if (first == '\'' || first == '"' || first == '`' || first == '[') {
      takeThrough(first == '[' ? ']' : first); // a doubled quote reads as two adjacent tokens
    }
    return " \t\n\f\r".indexOf(first) >= 0 ? "" : Character.toString(first);
  }

  private void blockComment() throws IOException {
    take();
    do {
      takeThrough('*');
    } while (peek() >= 0 && peek() != '/');
    take();
  }

  private String word(int first) throws IOException {
    StringBuilder word = new StringBuilder().append((char) first);
    while (isWord(peek())) {
      int next = take();
      if (word.length() <= LONGEST_KEYWORD) {
        word.append((char) next);
      }
      if (BYTE_ORDER_MARK.contentEquals(word)) {
        return ""; // a blank to SQLite
      }
    }
    return word.toString().toUpperCase(Locale.ROOT);
  }

  private static boolean isWord(int next) {
    return next >= 0x80 || next == '_' || next == '$' || Character.isLetterOrDigit(next);
  }

  private void takeThrough(int last) throws IOException {
    int next;
    do {
      next = take();
    } while (next >= 0 && next != last);
  }

  private int peek() throws IOException {
    if (ahead == NONE) {
      ahead = in.read();
    }
    return ahead;
  }

  private int take() throws IOException {
    int next = peek();
    if (next == 0) {
      throw new IllegalArgumentException(
          "it has a NUL byte, where SQLite would stop reading; write binary values as x'00'");
    }
    if (next > 0) {
      if (text.size() == MOST_MEBIBYTES << 20) {
        throw new IllegalArgumentException(
            "it is larger than the limit of %d MiB; split it, or look for a quote that is not closed"
                .formatted(MOST_MEBIBYTES));
      }
      text.write(next);
      line += next == '\n' ? 1 : 0;
      ahead = NONE;
    }
    return next;
  }
}
