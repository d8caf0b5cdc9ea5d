package dev.marmot.node.backup.store;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * A part or chunk as it lies in a store, so that it can be checked without a secret key. Immutable.
 *
 * @param checksum CRC-32C
 */
record Packed(long bytes, long checksum) {
  static Packed of(Path file) throws IOException {
    CRC32C checksum = new CRC32C();
    try (InputStream in = new CheckedInputStream(Files.newInputStream(file), checksum)) {
      return new Packed(in.transferTo(OutputStream.nullOutputStream()), checksum.getValue());
    }
  }
}
