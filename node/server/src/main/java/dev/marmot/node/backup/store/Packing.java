package dev.marmot.node.backup.store;

import com.exceptionfactory.jagged.RecipientStanzaReader;
import com.exceptionfactory.jagged.RecipientStanzaWriter;
import com.exceptionfactory.jagged.framework.stream.StandardDecryptingChannelFactory;
import com.exceptionfactory.jagged.framework.stream.StandardEncryptingChannelFactory;
import com.github.luben.zstd.ZstdInputStream;
import com.github.luben.zstd.ZstdOutputStream;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import dev.marmot.node.common.text.TextFiles;
import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.util.List;

/**
 * How files lie in a store: in zstd with its checksum, and with a key also in age, so that the
 * tools of both open them. Immutable.
 */
public final class Packing {
  /** Nothing is encrypted. */
  public static final Packing PLAIN = new Packing(List.of(), List.of(), "");

  private static final String ENCRYPTED = ".zst.age";

  private final List<RecipientStanzaWriter> recipients;
  private final List<RecipientStanzaReader> identities;
  private final String publicKeys;

  private Packing(
      List<RecipientStanzaWriter> recipients,
      List<RecipientStanzaReader> identities,
      String publicKeys) {
    this.publicKeys = publicKeys;
    this.recipients = recipients;
    this.identities = identities;
  }

  /**
   * With the keys in a file, as {@code age-keygen} or {@code ssh-keygen} writes it. Public keys are
   * enough to store.
   *
   * @throws IllegalArgumentException when it cannot be used, with the reason
   */
  public static Packing withKeys(Path file) {
    try {
      return withKeys(TextFiles.read(file));
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot be read: " + FileFaults.advice(e), e);
    }
  }

  /** The same with the text of such a file. */
  public static Packing withKeys(String text) {
    AgeKeys keys = AgeKeys.parse(text);
    return new Packing(keys.recipients(), keys.identities(), keys.publicKeys());
  }

  /**
   * Names content. The names depend on the recipients, so that a new one can open a whole snapshot,
   * and so that the store alone cannot test a guess of the content.
   */
  HashFunction namer(String history) {
    return Hashing.hmacSha256((history + " " + publicKeys).getBytes(StandardCharsets.UTF_8));
  }

  /** False with public keys alone. */
  boolean opensOwnFiles() {
    return recipients.isEmpty() || !identities.isEmpty();
  }

  /** With which the name of a packed file ends. */
  String suffix() {
    return recipients.isEmpty() ? ".zst" : ENCRYPTED;
  }

  synchronized OutputStream pack(Path file) throws IOException {
    FileChannel channel =
        FileChannel.open(file, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING);
    try {
      return new ZstdOutputStream(
              Channels.newOutputStream(
                  recipients.isEmpty()
                      ? channel
                      : new StandardEncryptingChannelFactory()
                          .newEncryptingChannel(channel, recipients)),
              1)
          .setChecksum(true);
    } catch (GeneralSecurityException | IOException e) {
      channel.close();
      throw new IOException("it cannot be packed: " + e.getMessage(), e);
    }
  }

  synchronized InputStream unpack(Path file) throws IOException {
    boolean encrypted = file.toString().endsWith(ENCRYPTED);
    FileChannel channel = FileChannel.open(file);
    try {
      return new ZstdInputStream(
          Channels.newInputStream(
              encrypted
                  ? new StandardDecryptingChannelFactory().newDecryptingChannel(channel, identities)
                  : channel));
    } catch (GeneralSecurityException | IOException e) {
      channel.close();
      throw new IOException(
          "it is encrypted, and no key decrypts it; give its secret key with --snapshot-key", e);
    }
  }
}
