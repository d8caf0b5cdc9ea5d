package dev.marmot.node.backup.store;

import com.exceptionfactory.jagged.FileKey;
import com.exceptionfactory.jagged.framework.crypto.CipherKey;
import com.exceptionfactory.jagged.framework.crypto.EncryptedFileKey;
import com.exceptionfactory.jagged.framework.crypto.FileKeyDecryptorFactory;
import com.exceptionfactory.jagged.framework.crypto.FileKeyEncryptorFactory;
import com.google.common.hash.Hashing;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.security.spec.NamedParameterSpec;
import java.security.spec.XECPrivateKeySpec;
import java.security.spec.XECPublicKeySpec;
import java.util.Arrays;
import javax.crypto.KeyAgreement;

/**
 * Wraps a file key for an {@code ssh-ed25519} recipient as the program age does: X25519 with the
 * converted key, then a second multiplication that binds the result to the SSH key. The primitives
 * are the JDK's; scripts/check stores compares both directions with age. Immutable.
 */
final class Ed25519Wrapping {
  private static final int BYTES = 32;
  private static final int BITS = 255;
  private static final BigInteger PRIME = BigInteger.TWO.pow(BITS).subtract(BigInteger.valueOf(19));
  private static final BigInteger BASE_POINT = BigInteger.valueOf(9);
  private static final SecureRandom RANDOM = new SecureRandom();

  private final byte[] tweak;

  /** The recipient's point on the Montgomery curve. */
  private final BigInteger recipient;

  /**
   * @param sshKey the public key in the wire format of SSH
   * @param point its Edwards point
   */
  Ed25519Wrapping(byte[] sshKey, byte[] point) throws InvalidKeyException {
    if (point.length != BYTES || number(point).mod(PRIME).equals(BigInteger.ONE)) {
      throw new InvalidKeyException("not a key of Ed25519");
    }
    BigInteger y = number(point);
    this.tweak = derive(sshKey, new byte[0]);
    this.recipient = // RFC 7748, section 4.1
        BigInteger.ONE.add(y).multiply(BigInteger.ONE.subtract(y).modInverse(PRIME)).mod(PRIME);
  }

  static byte[] newScalar() {
    byte[] scalar = new byte[BYTES];
    RANDOM.nextBytes(scalar);
    return scalar;
  }

  /** The public half of an ephemeral key. */
  static byte[] share(byte[] ephemeral) throws GeneralSecurityException {
    return multiply(ephemeral, BASE_POINT);
  }

  byte[] wrap(byte[] ephemeral, FileKey fileKey) throws GeneralSecurityException {
    CipherKey key = wrappingKey(multiply(ephemeral, recipient), share(ephemeral));
    return new FileKeyEncryptorFactory()
        .newFileKeyEncryptor()
        .getEncryptedFileKey(fileKey, key)
        .getEncoded();
  }

  /**
   * @param secret begins with the seed of the private key
   */
  FileKey unwrap(byte[] secret, byte[] share, byte[] body) throws GeneralSecurityException {
    if (body.length != BYTES) {
      throw new InvalidKeyException("the wrapped key has the wrong length");
    }
    byte[] hash = MessageDigest.getInstance("SHA-512").digest(Arrays.copyOf(secret, BYTES));
    CipherKey key = wrappingKey(multiply(Arrays.copyOf(hash, BYTES), number(share)), share);
    return new FileKeyDecryptorFactory()
        .newFileKeyDecryptor()
        .getFileKey(new EncryptedFileKey(body), key);
  }

  private CipherKey wrappingKey(byte[] shared, byte[] share) throws GeneralSecurityException {
    ByteBuffer salt = ByteBuffer.allocate(2 * BYTES).put(share);
    for (int i = 0; i < BYTES; i++) {
      salt.put(recipient.shiftRight(Byte.SIZE * i).byteValue());
    }
    return new CipherKey(derive(salt.array(), multiply(tweak, number(shared))));
  }

  /** One block of HKDF-SHA256 (RFC 5869). */
  private static byte[] derive(byte[] salt, byte[] input) {
    return Hashing.hmacSha256(Hashing.hmacSha256(salt).hashBytes(input).asBytes())
        .hashString("age-encryption.org/v1/ssh-ed25519\1", StandardCharsets.US_ASCII)
        .asBytes();
  }

  private static byte[] multiply(byte[] scalar, BigInteger point) throws GeneralSecurityException {
    KeyFactory keys = KeyFactory.getInstance("X25519");
    KeyAgreement agreement = KeyAgreement.getInstance("X25519");
    agreement.init(keys.generatePrivate(new XECPrivateKeySpec(NamedParameterSpec.X25519, scalar)));
    var unused =
        agreement.doPhase(
            keys.generatePublic(new XECPublicKeySpec(NamedParameterSpec.X25519, point)), true);
    return agreement.generateSecret();
  }

  /** Coordinates are little-endian, and their top bit is not part of them. */
  private static BigInteger number(byte[] coordinate) {
    byte[] bigEndian = new byte[BYTES];
    for (int i = 0; i < BYTES; i++) {
      bigEndian[i] = coordinate[BYTES - 1 - i];
    }
    return new BigInteger(1, bigEndian).clearBit(BITS);
  }
}
