package dev.marmot.node.feed.sink;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.marmot.node.feed.event.ChangeEvent;
import java.net.http.HttpHeaders;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.EdECPrivateKey;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What NATS and webhook receivers expect. The real ones are in scripts/check feed. */
final class SinkContractsTest {
  private static final String ID = "msg_p5jXN8AQM9LWM0D4loKWxJek";
  private static final String TIME = "1614265330";
  private static final byte[] BODY = "{\"test\": 2432232314}".getBytes(UTF_8);

  /** The example that the libraries of Standard Webhooks are tested with. */
  private static final String SECRET = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

  private static final String SIGNATURE = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=";

  private static List<String> signatures(String secret) {
    return List.of(WebhookSigner.sign(secret, ID, TIME, BODY).split(" ", -1));
  }

  @Test
  void serializedSecret_isDecoded_alsoWithLineBreakOrDuringRotation() {
    assertThat(signatures(SECRET))
        .containsExactly(SIGNATURE, "v1,TcxlhK9b6UD6iVI1ZU2tTqp8PEVfYRseNNfa6b+LcUg=");
    assertThat(signatures(SECRET + "\n")).startsWith(SIGNATURE);
    assertThat(signatures("whsec_AAECAw== " + SECRET)).hasSize(3).contains(SIGNATURE);
    assertThat(signatures("whsec_AAECAw").get(0)).isEqualTo(signatures("whsec_AAECAw==").get(0));
  }

  @Test
  void plainSecret_isTheKeyItself() {
    assertThat(signatures("a key"))
        .containsExactly("v1,jFio6EPdDDub/iYu86dzBwsAswSpeho2OpJ0ZD9yyPA=");
    assertThat(List.of("whsec_", "whsec_A", "whsec_no-base64", "whsk_AAECAw==", " ", "AAECAw=="))
        .allMatch(secret -> signatures(secret).size() == 1);
  }

  @Test
  void asymmetricSecret_verifiesWithItsPublicKey() throws Exception {
    KeyPair pair = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    byte[] seed = ((EdECPrivateKey) pair.getPrivate()).getBytes().orElseThrow();
    String first = signatures("whsk_" + Base64.getEncoder().encodeToString(seed)).get(0);
    Signature check = Signature.getInstance("Ed25519");
    check.initVerify(pair.getPublic());
    check.update((ID + "." + TIME + ".").getBytes(UTF_8));
    check.update(BODY);
    assertThat(first).startsWith("v1a,");
    assertThat(check.verify(Base64.getDecoder().decode(first.substring(4)))).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      120                              |                               | 120
      99999999999999999999999          |                               | 3600
      Sun, 06 Dec 2026 08:49:37 GMT    |                               | 37
      Sunday, 06-Dec-26 08:49:37 GMT   |                               | 37
      Sun Dec  6 08:49:37 2026         |                               | 37
      Sun, 06 Dec 2026 07:00:05 GMT    | Sun, 06 Dec 2026 07:00:00 GMT | 5
      Sun, 06 Dec 2026 07:00:05 GMT    |                               | 0
      Mon, 06 Dec 2026 08:49:37 GMT    |                               | 0
      -5                               |                               | 0
      soon                             |                               | 0
      """)
  void retryAfter_isSecondsOrDate(String value, @Nullable String date, long seconds) {
    HttpHeaders headers =
        HttpHeaders.of(
            Map.of("retry-after", List.of(value), "date", Stream.ofNullable(date).toList()),
            (name, text) -> true);
    assertThat(RetryAfter.of(headers, Instant.parse("2026-12-06T08:49:00Z"))).hasSeconds(seconds);
  }

  private static String subject(String table) {
    return new NatsSubjects("marmot.shop.{table}", 8)
        .of(new ChangeEvent(ChangeEvent.Kind.ROW, "1:1", 1, "h", table, 0, ByteString.EMPTY));
  }

  @Test
  void asciiTable_keepsItsSubject() {
    assertThat(subject("Order-items_2")).isEqualTo("marmot.shop.Order-items_2");
    assertThat(subject("a.b c*>%")).isEqualTo("marmot.shop.a_b_c___");
  }

  @Test
  void otherTables_haveDistinctValidSubjects() {
    assertThat(subject("größe")).isEqualTo("marmot.shop.gr%C3%B6%C3%9Fe");
    assertThat(
            Stream.of(
                    "注文",
                    "顧客",
                    "__",
                    "é.",
                    "é_",
                    "é ",
                    "%C3%A9_",
                    "😀",
                    "😁",
                    "",
                    "_",
                    "注".repeat(900) + "a",
                    "注".repeat(900) + "b")
                .map(SinkContractsTest::subject))
        .doesNotHaveDuplicates()
        .allMatch(subject -> subject.matches("marmot\\.shop\\.[\\w%~-]{1,1100}"));
  }
}
