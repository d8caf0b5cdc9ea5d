package dev.marmot.node.feed.sink;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.Signature;
import java.security.spec.EdECPrivateKeySpec;
import java.security.spec.NamedParameterSpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Signs requests as Standard Webhooks 1.0 specifies. Pure functions. */
final class WebhookSigner {
  private static final String DIGIT = "[A-Za-z0-9+/]";
  private static final Pattern SERIALIZED =
      Pattern.compile("(whsec|whsk)_((?:%s{4})*+(?:%<s{2,3})?)={0,2}".formatted(DIGIT));
  private static final int SEED_BYTES = 32;

  private WebhookSigner() {}

  /**
   * The header {@code webhook-signature}: a signature for each key in the standard's serialization,
   * of which there are two during a rotation. The last signature always has the secret's own bytes
   * as its key: that is all a plain secret gets, and a receiver accepts any one of the list.
   */
  static String sign(String secret, String id, String timestamp, byte[] body) {
    byte[] prefix = (id + "." + timestamp + ".").getBytes(StandardCharsets.UTF_8);
    List<String> signatures = new ArrayList<>();
    for (String word : secret.strip().split("\\s+", -1)) {
      Matcher serialized = SERIALIZED.matcher(word);
      byte[] key =
          serialized.matches() ? Base64.getDecoder().decode(serialized.group(2)) : new byte[0];
      if (key.length > 0 && serialized.group(1).equals("whsec")) {
        signatures.add(symmetric(key, prefix, body));
      } else if (key.length == SEED_BYTES || key.length == 2 * SEED_BYTES) {
        signatures.add(asymmetric(key, prefix, body));
      }
    }
    signatures.add(symmetric(secret.getBytes(StandardCharsets.UTF_8), prefix, body));
    return String.join(" ", signatures);
  }

  private static String symmetric(byte[] key, byte[] prefix, byte[] body) {
    Hasher mac = Hashing.hmacSha256(key).newHasher().putBytes(prefix).putBytes(body);
    return "v1," + Base64.getEncoder().encodeToString(mac.hash().asBytes());
  }

  /** The key is an Ed25519 seed, which the public key may follow. */
  private static String asymmetric(byte[] key, byte[] prefix, byte[] body) {
    try {
      Signature signature = Signature.getInstance("Ed25519");
      signature.initSign(
          KeyFactory.getInstance("Ed25519")
              .generatePrivate(
                  new EdECPrivateKeySpec(
                      NamedParameterSpec.ED25519, Arrays.copyOf(key, SEED_BYTES))));
      signature.update(prefix);
      signature.update(body);
      return "v1a," + Base64.getEncoder().encodeToString(signature.sign());
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot sign with Ed25519: " + e.getMessage(), e);
    }
  }
}
