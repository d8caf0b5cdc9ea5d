package dev.marmot.node.backup.store;

import com.exceptionfactory.jagged.FileKey;
import com.exceptionfactory.jagged.RecipientStanza;
import com.exceptionfactory.jagged.RecipientStanzaReader;
import com.exceptionfactory.jagged.RecipientStanzaWriter;
import com.exceptionfactory.jagged.UnsupportedRecipientStanzaException;
import java.math.BigInteger;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.MessageDigest;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.RSAPrivateKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import javax.crypto.Cipher;
import javax.crypto.spec.OAEPParameterSpec;
import javax.crypto.spec.PSource;

/** An OpenSSH key as a recipient of age and, with its secret half, as an identity. Immutable. */
final class SshKey implements RecipientStanzaWriter, RecipientStanzaReader {
  private static final String RSA = "ssh-rsa";
  static final Set<String> TYPES = Set.of(RSA, "ssh-ed25519");

  private static final String MAGIC = "openssh-key-v1\0";
  private static final int LEAST_RSA_BITS = 2048;
  private static final Base64.Encoder BASE64 = Base64.getEncoder().withoutPadding();

  /** The public key in the wire format of SSH. */
  private final byte[] encoded;

  private final String type;
  private final String fingerprint;

  /** Of RSA: exponent and modulus. Of Ed25519: the point. */
  private final List<byte[]> fields = new ArrayList<>();

  /** The private exponent, or the seed; empty for a public key. */
  private final byte[] secret;

  private SshKey(byte[] encoded, byte[] secret) throws GeneralSecurityException {
    ByteBuffer in = ByteBuffer.wrap(encoded);
    this.encoded = encoded;
    this.secret = secret;
    this.type = text(in);
    if (!TYPES.contains(type)) {
      throw new UnsupportedOperationException("an SSH key that is neither Ed25519 nor RSA");
    }
    fields.add(field(in));
    if (type.equals(RSA)) {
      fields.add(field(in));
      if (modulus().bitLength() < LEAST_RSA_BITS) {
        throw new UnsupportedOperationException("an RSA key of under 2048 bits, which age refuses");
      }
    }
    this.fingerprint =
        BASE64.encodeToString(
            Arrays.copyOf(MessageDigest.getInstance("SHA-256").digest(encoded), 4));
    var unused = getRecipientStanzas(new FileKey()); // fails now, rather than at the first upload
  }

  /** From the second word of a line in {@code authorized_keys}. */
  static SshKey ofPublic(String base64) throws GeneralSecurityException {
    return new SshKey(Base64.getDecoder().decode(base64), new byte[0]);
  }

  /** From the text between the two marker lines of a private key file. */
  static SshKey ofPrivate(String base64) throws GeneralSecurityException {
    ByteBuffer in = ByteBuffer.wrap(Base64.getDecoder().decode(base64));
    if (!new String(bytes(in, MAGIC.length()), StandardCharsets.US_ASCII).equals(MAGIC)) {
      throw new InvalidKeyException("not a key of OpenSSH");
    }
    if (!text(in).equals("none")) {
      throw new UnsupportedOperationException(
          "a key with a passphrase; remove that from a copy with ssh-keygen -p");
    }
    skip(in, 2); // key derivation and its options
    var unusedCount = in.getInt();
    SshKey key = new SshKey(field(in), new byte[0]);
    ByteBuffer secrets = ByteBuffer.wrap(field(in));
    var unusedCheck = secrets.getLong();
    skip(secrets, 1 + key.fields.size()); // type and public half again
    return new SshKey(key.encoded, field(secrets));
  }

  private static void skip(ByteBuffer in, int fields) {
    for (int i = 0; i < fields; i++) {
      var unused = field(in);
    }
  }

  private static String text(ByteBuffer in) {
    return new String(field(in), StandardCharsets.US_ASCII);
  }

  private static byte[] field(ByteBuffer in) {
    return bytes(in, in.getInt());
  }

  private static byte[] bytes(ByteBuffer in, int length) {
    if (length < 0 || length > in.remaining()) {
      throw new BufferUnderflowException();
    }
    byte[] bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }

  String publicKey() {
    return BASE64.encodeToString(encoded);
  }

  private BigInteger modulus() {
    return new BigInteger(1, fields.get(1));
  }

  @Override
  public Iterable<RecipientStanza> getRecipientStanzas(FileKey fileKey)
      throws GeneralSecurityException {
    if (type.equals(RSA)) {
      Key key =
          KeyFactory.getInstance("RSA")
              .generatePublic(new RSAPublicKeySpec(modulus(), new BigInteger(1, fields.get(0))));
      byte[] body = oaep(Cipher.ENCRYPT_MODE, key, fileKey.getEncoded());
      return List.of(new SshStanza(type, List.of(fingerprint), body));
    }
    Ed25519Wrapping wrapping = new Ed25519Wrapping(encoded, fields.get(0));
    byte[] ephemeral = Ed25519Wrapping.newScalar();
    String share = BASE64.encodeToString(Ed25519Wrapping.share(ephemeral));
    return List.of(
        new SshStanza(type, List.of(fingerprint, share), wrapping.wrap(ephemeral, fileKey)));
  }

  @Override
  public FileKey getFileKey(Iterable<RecipientStanza> stanzas) throws GeneralSecurityException {
    for (RecipientStanza stanza : stanzas) {
      List<String> arguments = stanza.getArguments();
      if (!stanza.getType().equals(type) || arguments.indexOf(fingerprint) != 0) {
        continue;
      }
      if (type.equals(RSA)) {
        Key key =
            KeyFactory.getInstance("RSA")
                .generatePrivate(new RSAPrivateKeySpec(modulus(), new BigInteger(1, secret)));
        return new FileKey(oaep(Cipher.DECRYPT_MODE, key, stanza.getBody()));
      }
      if (arguments.size() == 2 && arguments.get(1).matches("[A-Za-z0-9+/]{43}")) {
        return new Ed25519Wrapping(encoded, fields.get(0))
            .unwrap(secret, Base64.getDecoder().decode(arguments.get(1)), stanza.getBody());
      }
    }
    throw new UnsupportedRecipientStanzaException("it is not encrypted for this SSH key");
  }

  private static byte[] oaep(int mode, Key key, byte[] input) throws GeneralSecurityException {
    byte[] label = "age-encryption.org/v1/ssh-rsa".getBytes(StandardCharsets.US_ASCII);
    Cipher cipher = Cipher.getInstance("RSA/ECB/OAEPPadding");
    cipher.init(
        mode,
        key,
        new OAEPParameterSpec(
            "SHA-256", "MGF1", MGF1ParameterSpec.SHA256, new PSource.PSpecified(label)));
    return cipher.doFinal(input);
  }

  /** One recipient's entry in the header of a file. */
  private static final class SshStanza implements RecipientStanza {
    private final String type;
    private final List<String> arguments;
    private final byte[] body;

    SshStanza(String type, List<String> arguments, byte[] body) {
      this.type = type;
      this.arguments = arguments;
      this.body = body;
    }

    @Override
    public String getType() {
      return type;
    }

    @Override
    public List<String> getArguments() {
      return arguments;
    }

    @Override
    public byte[] getBody() {
      return body.clone();
    }
  }
}
