package dev.marmot.node.control.cli;

import dev.marmot.node.common.text.Escapes;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/**
 * Standard output or error of a command: whatever is printed passes {@link Escapes#lines}. Only
 * Marmot's two cursor movements get through, and only at the start of a write. Thread-safe.
 */
final class SafeWriter extends PrintWriter {
  private static final List<String> CURSOR_MOVEMENTS =
      List.of(Terminal.LINE_ANEW, Terminal.SCREEN_ANEW);

  private final PrintWriter plain;
  private final Optional<OutputStream> pipe;

  private SafeWriter(PrintWriter plain, Optional<OutputStream> pipe) {
    super(new Escaping(plain), true);
    this.plain = plain;
    this.pipe = pipe;
  }

  /** For a stream of the process. Without a locale, it writes UTF-8 rather than question marks. */
  static SafeWriter of(PrintStream stream, boolean terminal) {
    Charset charset = Charset.defaultCharset();
    return new SafeWriter(
        new PrintWriter(
            stream,
            true,
            charset.equals(StandardCharsets.US_ASCII) ? StandardCharsets.UTF_8 : charset),
        terminal ? Optional.empty() : Optional.of(stream));
  }

  static SafeWriter of(PrintWriter writer) {
    return writer instanceof SafeWriter safe ? safe : new SafeWriter(writer, Optional.empty());
  }

  /** For colours and cursor movements, never for a user's text. */
  PrintWriter unescaped() {
    return plain;
  }

  /** For data that a program reads byte for byte; empty if a person may be reading. */
  Optional<OutputStream> pipe() {
    return pipe;
  }

  @Override
  public boolean checkError() {
    return plain.checkError();
  }

  private static final class Escaping extends Writer {
    private final Writer target;

    Escaping(Writer target) {
      this.target = target;
    }

    @Override
    public void write(char[] characters, int offset, int length) throws IOException {
      write(new String(characters, offset, length));
    }

    @Override
    public void write(String text) throws IOException {
      String movement = CURSOR_MOVEMENTS.stream().filter(text::startsWith).findFirst().orElse("");
      target.write(movement + Escapes.lines(text.substring(movement.length())));
    }

    @Override
    public void flush() throws IOException {
      target.flush();
    }

    @Override
    public void close() throws IOException {
      target.close();
    }
  }
}
