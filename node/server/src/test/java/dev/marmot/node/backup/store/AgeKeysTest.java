package dev.marmot.node.backup.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.exceptionfactory.jagged.x25519.X25519KeyPairGenerator;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Key files as people have them. The program age opens the results in scripts/check stores. */
final class AgeKeysTest {
  private static final String SSH =
      "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINA/bvlxeVXOTd+d0SXLI8OEth/GBTOKAxUbRqwz5PRk";

  @TempDir Path directory;

  private static String secret(KeyPair pair) {
    return new String(pair.getPrivate().getEncoded(), StandardCharsets.US_ASCII);
  }

  private Packing packing(String keys) throws IOException {
    return Packing.withKeys(Files.writeString(directory.resolve("keys"), keys));
  }

  @Test
  void secretKeyAlone_encryptsAndDecrypts() throws Exception {
    Packing packing = packing(secret(new X25519KeyPairGenerator().generateKeyPair()));
    Path file = Files.createFile(directory.resolve("part.zst.age"));
    try (OutputStream out = packing.pack(file)) {
      out.write(7);
    }
    assertThat(Files.readString(file, StandardCharsets.ISO_8859_1))
        .startsWith("age-encryption.org/v1");
    try (InputStream in = packing.unpack(file)) {
      assertThat(in.readAllBytes()).containsExactly(7);
    }
  }

  @Test
  void everyKey_isARecipientOnce() throws Exception {
    KeyPair first = new X25519KeyPairGenerator().generateKeyPair();
    KeyPair second = new X25519KeyPairGenerator().generateKeyPair();
    AgeKeys keys =
        AgeKeys.parse(
            "# created: today\r\n# public key: %s\r\n%s\r\n\r\n  %s # Bob\r\n%s ann@laptop\r\n"
                .formatted(first.getPublic(), secret(first), second.getPublic(), SSH));
    assertThat(keys.recipients()).hasSize(3);
    assertThat(keys.identities()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      ecdsa-sha2-nistp256 AAAAE2VjZHNh     | in line 2 no supported key
      age1yubikey1qwerty                   | in line 2 no supported key
      AGE-PLUGIN-YUBIKEY-1QWERTY           | in line 2 no supported key
      -----BEGIN AGE ENCRYPTED FILE-----   | in line 2 no supported key
      age1qwerty                           | damaged key in line 2
      AGE-SECRET-KEY-1QWERTY               | damaged key in line 2
      ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAA | damaged key in line 2
      ssh-rsa                              | damaged key in line 2
      -----BEGIN OPENSSH PRIVATE KEY-----  | damaged key in line 2
      """)
  void unusableLine_isRefusedByNumber(String line, String words) {
    assertThatThrownBy(() -> packing(SSH + "\n" + line))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(words)
        .hasMessageNotContaining("QWERTY");
  }
}
