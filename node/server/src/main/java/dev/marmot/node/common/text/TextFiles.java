package dev.marmot.node.common.text;

import com.google.common.io.CharSource;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Reads the text files that people give to Marmot: UTF-8 or UTF-16, with or without a byte order
 * mark, up to a stated size. Bytes that are neither become U+FFFD, so that a comment in Latin-1
 * does no harm. Stateless.
 */
public final class TextFiles {
  /** The limit for options, keys, certificates and lists. */
  public static final int DEFAULT_MEBIBYTES = 1;

  private static final String BYTE_ORDER_MARK = "\uFEFF";

  private TextFiles() {}

  /** Reads a file of at most {@link #DEFAULT_MEBIBYTES}. */
  public static String read(Path file) throws IOException {
    return decode(bytes(file, DEFAULT_MEBIBYTES));
  }

  /** The limit also holds for a pipe or a device, which reports no size. */
  public static byte[] bytes(Path file, int mostMebibytes) throws IOException {
    if (Files.isDirectory(file)) {
      throw new FileSystemException(file.toString(), null, "it is a directory");
    }
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(mostMebibytes << 20);
      if (in.read() >= 0) {
        throw new TooLargeException(file, mostMebibytes);
      }
      return bytes;
    }
  }

  /** Also drops the mark at the start of a later line, where concatenating files leaves it. */
  public static String decode(byte[] bytes) {
    String text = new String(bytes, charset(bytes));
    return text.substring(text.startsWith(BYTE_ORDER_MARK) ? 1 : 0)
        .replace("\n" + BYTE_ORDER_MARK, "\n");
  }

  /**
   * Converts a stream of UTF-16 to UTF-8, and passes any other through byte for byte. Reading
   * damaged UTF-16 throws a {@link java.nio.charset.CharacterCodingException}.
   */
  public static InputStream withoutUtf16(InputStream in) throws IOException {
    InputStream buffered = new BufferedInputStream(in);
    buffered.mark(2);
    Charset charset = charset(buffered.readNBytes(2));
    buffered.reset();
    CharSource text =
        new CharSource() {
          @Override
          public Reader openStream() {
            return new InputStreamReader(buffered, charset.newDecoder());
          }
        };
    return charset.equals(StandardCharsets.UTF_8)
        ? buffered
        : text.asByteSource(StandardCharsets.UTF_8).openStream();
  }

  /** Without a mark, the first character is taken to be ASCII, as in YAML 1.2, section 5.2. */
  private static Charset charset(byte[] bytes) {
    if (bytes.length >= 2) {
      byte[] start = Arrays.copyOf(bytes, 2);
      if (Arrays.equals(start, new byte[] {(byte) 0xFF, (byte) 0xFE})
          || (start[0] > 0 && start[1] == 0)) {
        return StandardCharsets.UTF_16LE;
      }
      if (Arrays.equals(start, new byte[] {(byte) 0xFE, (byte) 0xFF})
          || (start[0] == 0 && start[1] > 0)) {
        return StandardCharsets.UTF_16BE;
      }
    }
    return StandardCharsets.UTF_8;
  }

  /** A file exceeds its limit. */
  public static final class TooLargeException extends FileSystemException {
    private static final long serialVersionUID = 1L;

    private TooLargeException(Path file, int mebibytes) {
      super(file.toString(), null, "it is larger than the limit of " + mebibytes + " MiB");
    }
  }
}
