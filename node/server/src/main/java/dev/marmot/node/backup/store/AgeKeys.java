package dev.marmot.node.backup.store;

import com.exceptionfactory.jagged.RecipientStanzaReader;
import com.exceptionfactory.jagged.RecipientStanzaWriter;
import com.exceptionfactory.jagged.x25519.X25519KeyFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaReaderFactory;
import com.exceptionfactory.jagged.x25519.X25519RecipientStanzaWriterFactory;
import java.nio.BufferUnderflowException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import javax.crypto.spec.SecretKeySpec;

/**
 * The keys in a recipients file or identity file of age. No line is skipped: the owner of a dropped
 * key would learn only at a restore that it opens nothing. Immutable once parsed.
 */
final class AgeKeys {
  /** As age-keygen writes it into the file, and on the terminal. */
  private static final Pattern LABEL = Pattern.compile("(?:# p|P)ublic key: (?=age1)");

  private static final String SSH_BEGIN = "-----BEGIN OPENSSH PRIVATE KEY-----";
  private static final String SSH_END = "-----END OPENSSH PRIVATE KEY-----";

  /** By public key, which an identity file has twice. */
  private final Map<String, RecipientStanzaWriter> recipients = new LinkedHashMap<>();

  private final List<RecipientStanzaReader> identities = new ArrayList<>();

  private AgeKeys() {}

  /** Throws an {@link IllegalArgumentException} that names the line, but shows nothing of it. */
  static AgeKeys parse(String text) {
    AgeKeys keys = new AgeKeys();
    List<String> lines = text.lines().map(String::strip).toList();
    int next = 0;
    while (next < lines.size()) {
      List<String> rest = lines.subList(next, lines.size());
      int length = rest.get(0).equals(SSH_BEGIN) ? Math.max(1, rest.indexOf(SSH_END) + 1) : 1;
      keys.add(next + 1, String.join("", rest.subList(0, length)));
      next += length;
    }
    if (keys.recipients.isEmpty()) {
      throw new IllegalArgumentException("must have a key, as age-keygen or ssh-keygen writes it");
    }
    return keys;
  }

  private void add(int line, String entry) {
    try {
      add(entry);
    } catch (UnsupportedOperationException e) {
      throw new IllegalArgumentException("has in line %d %s".formatted(line, e.getMessage()), e);
    } catch (GeneralSecurityException | IllegalArgumentException | BufferUnderflowException e) {
      throw new IllegalArgumentException(
          "has a damaged key in line %d; copy it again".formatted(line), e);
    }
  }

  private void add(String entry) throws GeneralSecurityException {
    String word = entry.split("[\\s#]", 2)[0];
    if (LABEL.matcher(entry).lookingAt()) {
      add(LABEL.matcher(entry).replaceFirst(""));
    } else if (word.startsWith("age1") && word.lastIndexOf('1') == "age".length()) {
      recipients.put(word, X25519RecipientStanzaWriterFactory.newRecipientStanzaWriter(word));
    } else if (word.startsWith("AGE-SECRET-KEY-1")) {
      identities.add(X25519RecipientStanzaReaderFactory.newRecipientStanzaReader(word));
      SecretKeySpec secret = new SecretKeySpec(word.getBytes(StandardCharsets.US_ASCII), "X25519");
      add(new X25519KeyFactory().translateKey(secret).toString());
    } else if (SshKey.TYPES.contains(word)) {
      add(SshKey.ofPublic(entry.substring(word.length()).strip().split("\\s", 2)[0]));
    } else if (entry.startsWith(SSH_BEGIN)) {
      SshKey key = SshKey.ofPrivate(entry.replace(SSH_BEGIN, "").replace(SSH_END, ""));
      identities.add(key);
      add(key);
    } else if (!word.isEmpty()) {
      throw new UnsupportedOperationException(
          "no supported key; use age1, ssh-ed25519 or ssh-rsa keys, or their secret keys without"
              + " a passphrase, and begin a comment with #");
    }
  }

  private void add(SshKey key) {
    recipients.put(key.publicKey(), key);
  }

  /** Equal for the same recipients. */
  String publicKeys() {
    return String.join(" ", new TreeSet<>(recipients.keySet()));
  }

  List<RecipientStanzaWriter> recipients() {
    return List.copyOf(recipients.values());
  }

  List<RecipientStanzaReader> identities() {
    return List.copyOf(identities);
  }
}
