package dev.marmot.node.common.trust;

import com.google.common.hash.Hashing;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Lets a server join: {@code marmot1.ID.EXPIRY.SECRET.PIN}, in hexadecimal. Immutable.
 *
 * @param id public, for listing and revoking
 * @param secret an HMAC of id and expiry under the CA's key, so that no member stores it
 * @param pin the SHA-256 of the CA's certificate
 */
public record JoinToken(String id, Instant expires, String secret, String pin) {
  private static final String PREFIX = "marmot1.";
  private static final int LENGTH = 124;
  private static final int SECRET_BYTES = 16;
  private static final Pattern WHOLE =
      Pattern.compile("marmot1\\.([0-9a-f]{8})\\.([0-9a-f]{9})\\.([0-9a-f]{32})\\.([0-9a-f]{64})");
  private static final Pattern ANY_PART =
      Pattern.compile("(?i)\\.[0-9a-f]{9}\\.[0-9a-f]{16}[\\w.]*");

  /** Creates one with a random id. */
  public static JoinToken create(KeyedCertificate authority, Instant expires)
      throws GeneralSecurityException {
    String id = HexFormat.of().toHexDigits(new SecureRandom().nextInt());
    return signed(authority, id, Instant.ofEpochSecond(expires.getEpochSecond()));
  }

  /** Returns the only valid token with this id and expiry. */
  public static JoinToken signed(KeyedCertificate authority, String id, Instant expires)
      throws GeneralSecurityException {
    byte[] secret =
        Hashing.hmacSha256(authority.key().getEncoded())
            .hashString(PREFIX + id + "." + expires.getEpochSecond(), StandardCharsets.US_ASCII)
            .asBytes();
    return new JoinToken(
        id,
        expires,
        HexFormat.of().formatHex(secret, 0, SECRET_BYTES),
        pinOf(authority.certificate().getEncoded()));
  }

  /**
   * Returns the token with the same id that admits only a witness. Its secret does not reveal this
   * one's.
   */
  public JoinToken forWitness(KeyedCertificate authority) throws GeneralSecurityException {
    return new JoinToken(id, expires, signed(authority, "witness." + id, expires).secret, pin);
  }

  /** Like {@link #isFrom}, for a token of {@link #forWitness}. */
  public boolean admitsOnlyWitness(KeyedCertificate authority) throws GeneralSecurityException {
    return hasSecretOf(forWitness(authority));
  }

  /** Returns the pin of a certificate in DER. */
  public static String pinOf(byte[] certificate) throws GeneralSecurityException {
    return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(certificate));
  }

  /**
   * Reads one, ignoring case, quotes, white space and the name of its variable.
   *
   * @throws IllegalArgumentException with the reason, and without the text
   */
  public static JoinToken parse(String given) {
    String text =
        given
            .replaceAll("[\\s\\p{Z}\\p{Cf}'\"]", "")
            .toLowerCase(Locale.ROOT)
            .replaceFirst("^(export)?marmot_token=", "");
    Matcher parts = WHOLE.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "the token is %s: it must begin with %s and have %d characters, and has %d; copy it again, or run `marmot token create` on a server"
              .formatted(
                  text.startsWith(PREFIX) && text.length() < LENGTH ? "truncated" : "malformed",
                  PREFIX,
                  LENGTH,
                  text.length()));
    }
    return new JoinToken(
        parts.group(1),
        Instant.ofEpochSecond(Long.parseLong(parts.group(2), 16)),
        parts.group(3),
        parts.group(4));
  }

  /** Returns the text without the secrets of tokens, whole or truncated. */
  public static String mask(String text) {
    return ANY_PART.matcher(text).replaceAll(".***");
  }

  /** Whether this CA has made it. The time taken does not depend on the secret. */
  public boolean isFrom(KeyedCertificate authority) throws GeneralSecurityException {
    return hasSecretOf(signed(authority, id, expires));
  }

  private boolean hasSecretOf(JoinToken other) {
    return MessageDigest.isEqual(
        secret.getBytes(StandardCharsets.US_ASCII),
        other.secret.getBytes(StandardCharsets.US_ASCII));
  }

  /** Returns the token with its secret. */
  public String reveal() {
    return "%s%s.%09x.%s.%s".formatted(PREFIX, id, expires.getEpochSecond(), secret, pin);
  }

  @Override
  public String toString() {
    return mask(reveal());
  }
}
