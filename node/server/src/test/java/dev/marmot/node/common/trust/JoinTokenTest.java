package dev.marmot.node.common.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JoinTokenTest {
  @TempDir Path directory;

  private KeyedCertificate authority(String name) throws Exception {
    CertificateFolder folder = new CertificateFolder(directory.resolve(name));
    folder.init(Duration.ofDays(1));
    return KeyedCertificate.watch(folder.authority(), folder.key("ca")).get();
  }

  @Test
  void asPeopleCopyIt_itIsTheSame() throws Exception {
    JoinToken token = JoinToken.create(authority("a"), Instant.now());
    String text = token.reveal();
    assertThat(
            List.of(
                "\uFEFF" + text + "\r\n",
                " '" + text.toUpperCase(Locale.ROOT) + "'\u00A0",
                text.substring(0, 70) + "\n  " + text.substring(70),
                "export MARMOT_TOKEN=" + text))
        .map(JoinToken::parse)
        .containsOnly(token);
  }

  @Test
  void everyTruncation_isNamed_andMasked() throws Exception {
    JoinToken token = JoinToken.create(authority("a"), Instant.now());
    String text = token.reveal();
    for (int length = "marmot1.".length(); length < text.length(); length++) {
      String part = text.substring(0, length);
      assertThatThrownBy(() -> JoinToken.parse(part))
          .hasMessageContainingAll("truncated", "have " + text.length(), "has " + length)
          .hasMessageNotContaining(token.secret());
      assertThat(UrlSecrets.mask("got " + part)).doesNotContain(token.secret().substring(0, 16));
    }
    assertThat(token.toString()).contains(token.id()).doesNotContain(token.secret());
  }

  @Test
  void secret_coversTheCaTheIdAndTheExpiry() throws Exception {
    KeyedCertificate authority = authority("a");
    JoinToken token = JoinToken.create(authority, Instant.now());
    assertThat(token.isFrom(authority)).isTrue();
    assertThat(token.isFrom(authority("b"))).isFalse();
    assertThat(
            new JoinToken("other", token.expires(), token.secret(), token.pin()).isFrom(authority))
        .isFalse();
    assertThat(
            new JoinToken(token.id(), token.expires().plusSeconds(1), token.secret(), token.pin())
                .isFrom(authority))
        .isFalse();
  }
}
