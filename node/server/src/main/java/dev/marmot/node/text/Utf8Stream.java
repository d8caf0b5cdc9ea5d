package dev.marmot.node.text;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/** A stream of another encoding, as UTF-8. Malformed input is an error. Confined to one thread. */
@SuppressWarnings("InputStreamSlowMultibyteRead") // its readers take one byte at a time
final class Utf8Stream extends InputStream {
  private final Reader characters;
  private final Charset charset;
  private ByteBuffer pending = ByteBuffer.allocate(0);

  Utf8Stream(InputStream in, Charset charset) {
    this.characters = new BufferedReader(new InputStreamReader(in, charset.newDecoder()));
    this.charset = charset;
  }

  @Override
  public int read() throws IOException {
    if (!pending.hasRemaining()) {
      int first = next();
      if (first < 0x80) {
        return first;
      }
      String character = String.valueOf((char) first);
      if (Character.isHighSurrogate((char) first)) {
        character += (char) next();
      }
      pending = ByteBuffer.wrap(character.getBytes(StandardCharsets.UTF_8));
    }
    return Byte.toUnsignedInt(pending.get());
  }

  private int next() throws IOException {
    try {
      return characters.read();
    } catch (CharacterCodingException e) {
      throw new IOException(
          "cannot read the input: it starts as %s but is damaged; save it as UTF-8"
              .formatted(charset),
          e);
    }
  }

  @Override
  public void close() throws IOException {
    characters.close();
  }
}
