package dev.marmot.node.archive;

import com.exceptionfactory.jagged.RecipientStanzaReader;
import com.exceptionfactory.jagged.RecipientStanzaWriter;
import com.exceptionfactory.jagged.framework.stream.StandardDecryptingChannelFactory;
import com.exceptionfactory.jagged.framework.stream.StandardEncryptingChannelFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaReaderFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaWriterFactory;
import com.github.luben.zstd.ZstdInputStream;
import com.github.luben.zstd.ZstdOutputStream;
import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * How files lie in a store: in zstd with its checksum, and with a key also in age, so that the
 * tools of both open them. Immutable.
 */
public final class Packing {
  /** Nothing is encrypted. */
  public static final Packing PLAIN = new Packing(List.of(), List.of());

  private static final String ENCRYPTED = ".zst.age";
  private static final Pattern KEY =
      Pattern.compile("(?m)^(?:# public key: )?(age1\\w+|AGE-SECRET-KEY-1\\w+)");

  private final List<RecipientStanzaWriter> recipients;
  private final List<RecipientStanzaReader> identities;

  private Packing(List<RecipientStanzaWriter> recipients, List<RecipientStanzaReader> identities) {
    this.recipients = recipients;
    this.identities = identities;
  }

  /**
   * With the keys in a file, as {@code age-keygen} writes it. Public keys are enough to store.
   *
   * @throws IllegalArgumentException when it cannot be used, with the reason
   */
  public static Packing withKeys(Path file) {
    List<RecipientStanzaWriter> recipients = new ArrayList<>();
    List<RecipientStanzaReader> identities = new ArrayList<>();
    try {
      for (String key :
          KEY.matcher(Files.readString(file)).results().map(found -> found.group(1)).toList()) {
        if (key.startsWith("age1")) {
          recipients.add(X25519RecipientStanzaWriterFactory.newRecipientStanzaWriter(key));
        } else {
          identities.add(X25519RecipientStanzaReaderFactory.newRecipientStanzaReader(key));
        }
      }
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot be read: " + FileFaults.advice(e), e);
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("has a key that is damaged", e);
    }
    if (recipients.isEmpty()) {
      throw new IllegalArgumentException(
          "must have a public key of age (age1...), as age-keygen writes it");
    }
    return new Packing(recipients, identities);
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
