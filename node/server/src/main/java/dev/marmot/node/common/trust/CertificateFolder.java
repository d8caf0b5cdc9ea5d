package dev.marmot.node.common.trust;

import dev.marmot.raft.NodeId;
import dev.marmot.raft.file.DurableFile;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.wildfly.security.x500.GeneralName;
import org.wildfly.security.x500.X500;
import org.wildfly.security.x500.cert.AuthorityKeyIdentifierExtension;
import org.wildfly.security.x500.cert.BasicConstraintsExtension;
import org.wildfly.security.x500.cert.ExtendedKeyUsageExtension;
import org.wildfly.security.x500.cert.KeyUsage;
import org.wildfly.security.x500.cert.KeyUsageExtension;
import org.wildfly.security.x500.cert.SubjectAlternativeNamesExtension;
import org.wildfly.security.x500.cert.SubjectKeyIdentifierExtension;
import org.wildfly.security.x500.cert.X509CertificateBuilder;
import org.wildfly.security.x500.cert.util.KeyUtil;

/**
 * A small certificate authority in a directory: {@code ca.crt} and {@code ca.key}, and a pair of
 * such files for each node and client. Keys are on the curve P-256. No key is ever overwritten.
 * Immutable; what is wrong with the directory is thrown as an {@link IllegalArgumentException}.
 */
public record CertificateFolder(Path directory) {
  private static final String AUTHORITY = "ca";

  /** The clock of another machine may be behind. */
  private static final Duration BACKDATED = Duration.ofHours(1);

  private static final int SERIAL_BITS = 127;

  /** The authority that was parsed last, by the texts of its files. Guarded by itself. */
  private static final Map<List<String>, KeyedCertificate> PARSED = new HashMap<>();

  /**
   * The authority with its key, as the files have it now. Parsing takes half a second of CPU time,
   * which a busy server cannot spend within the time limit of each request of a join.
   */
  public KeyedCertificate signer() {
    List<String> texts = List.of(Watched.read(authority()), Watched.read(key(AUTHORITY)));
    synchronized (PARSED) {
      PARSED.keySet().retainAll(List.of(texts));
      return PARSED.computeIfAbsent(texts, pem -> KeyedCertificate.parse(pem.get(0), pem.get(1)));
    }
  }

  /** The certificate of the authority, for everybody. */
  public Path authority() {
    return certificate(AUTHORITY);
  }

  public Path certificate(String name) {
    return directory.resolve(name + ".crt");
  }

  public Path key(String name) {
    return directory.resolve(name + ".key");
  }

  /** The options of {@code marmot run} that give a node its files. */
  public List<String> options(NodeId node) {
    String name = NodeName.DEFAULT.of(node);
    return List.of(
        "--tls-cert=" + certificate(name), "--tls-key=" + key(name), "--tls-ca=" + authority());
  }

  /** Makes the authority, and the directory if need be. */
  public void init(Duration valid) throws IOException, GeneralSecurityException {
    refuseExisting(AUTHORITY);
    KeyPair pair = newKeys();
    // An old and a new one may be trusted side by side.
    X500Principal subject = new X500Principal("CN=Marmot authority " + UUID.randomUUID());
    X509Certificate made =
        builder(subject, pair.getPublic(), Instant.now().plus(valid), pair.getPrivate())
            .setIssuerDn(subject)
            .addExtension(new BasicConstraintsExtension(true, true, 0))
            .addExtension(new KeyUsageExtension(true, KeyUsage.keyCertSign, KeyUsage.cRLSign))
            .build();
    write(AUTHORITY, pair.getPrivate(), made);
  }

  /**
   * Makes the files of a node, and returns their name.
   *
   * @param hosts names and addresses under which its control pane is asked, beside loopback
   */
  public String node(NodeId node, List<String> hosts, Duration valid)
      throws IOException, GeneralSecurityException {
    String name = NodeName.DEFAULT.of(node);
    return issue(name, name, names(name, hosts), valid);
  }

  /** Returns a certificate in PEM for a node that keeps its private key. */
  public String certify(NodeId node, PublicKey key, List<String> hosts, Duration valid)
      throws GeneralSecurityException {
    String name = NodeName.DEFAULT.of(node);
    return pem(
        "CERTIFICATE",
        sign(new X500Principal("CN=" + name), key, names(name, hosts), valid).getEncoded());
  }

  private static List<String> names(String name, List<String> hosts) {
    for (String host : hosts) {
      if (host.matches("(?i)node-[0-9]+") && !host.equalsIgnoreCase(name)) {
        throw new IllegalArgumentException("the host " + host + " is the name of another node");
      }
    }
    return Stream.concat(Stream.of(name, "localhost", "127.0.0.1", "::1"), hosts.stream())
        .distinct()
        .toList();
  }

  /** Makes the files of a user of the control pane, and returns their name. They name no node. */
  public String client(String user, Duration valid) throws IOException, GeneralSecurityException {
    User.checkName(user);
    return issue("client-" + user, user, List.of(), valid);
  }

  private String issue(String name, String commonName, List<String> hosts, Duration valid)
      throws IOException, GeneralSecurityException {
    refuseExisting(name);
    KeyPair pair = newKeys();
    write(
        name,
        pair.getPrivate(),
        sign(new X500Principal("CN=" + commonName), pair.getPublic(), hosts, valid));
    return name;
  }

  /** The names of all certificates but that of the authority. */
  public List<String> issued() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .filter(file -> file.matches("(node|client)-.*\\.crt"))
          .map(file -> file.replaceFirst("\\.crt$", ""))
          .sorted()
          .toList();
    }
  }

  /** Replaces a certificate by one for the same key and names, and returns when that expires. */
  public Instant renew(String name, Duration valid) throws IOException, GeneralSecurityException {
    if (!issued().contains(name)) {
      throw new IllegalArgumentException(
          "%s is none of the certificates in %s: %s".formatted(name, directory, issued()));
    }
    X509Certificate old = Authorities.certificates(Watched.read(certificate(name))).get(0);
    String made = renewed(old, valid);
    DurableFile.write(certificate(name), made.getBytes(StandardCharsets.US_ASCII));
    return Authorities.certificates(made).get(0).getNotAfter().toInstant();
  }

  /** Returns a certificate in PEM for the same key and names. */
  public String renewed(X509Certificate old, Duration valid, String... moreNames)
      throws GeneralSecurityException {
    List<String> hosts = new ArrayList<>(NodeName.names(old, NodeName.DNS));
    hosts.addAll(NodeName.names(old, NodeName.IP_ADDRESS));
    hosts.addAll(Stream.of(moreNames).filter(name -> !hosts.contains(name)).toList());
    return pem(
        "CERTIFICATE",
        sign(old.getSubjectX500Principal(), old.getPublicKey(), hosts, valid).getEncoded());
  }

  /** Returns the public half of a key that has no certificate yet; the first call creates both. */
  public byte[] publicKey(String name) throws IOException, GeneralSecurityException {
    Path file = directory.resolve(name + ".pub");
    if (!Files.exists(
        file)) { // so no certificate can exist for a key that a killed process has left
      KeyPair pair = newKeys();
      write(key(name), "PRIVATE KEY", pair.getPrivate().getEncoded());
      DurableFile.write(file, pair.getPublic().getEncoded());
    }
    return Files.readAllBytes(file);
  }

  private X509Certificate sign(
      X500Principal subject, PublicKey key, List<String> hosts, Duration valid)
      throws GeneralSecurityException {
    if (!Files.exists(key(AUTHORITY))) {
      throw new IllegalArgumentException(
          "there is no %s; run `marmot certs init` first".formatted(key(AUTHORITY)));
    }
    KeyedCertificate signer = signer();
    Instant end = Collections.min(List.of(Instant.now().plus(valid), signer.expires()));
    X509CertificateBuilder builder =
        builder(subject, key, end, signer.key())
            .setIssuerDn(signer.certificate().getSubjectX500Principal())
            .addExtension(
                new AuthorityKeyIdentifierExtension(
                    KeyUtil.getKeyIdentifier(signer.certificate().getPublicKey()), null, null))
            .addExtension(new KeyUsageExtension(true, KeyUsage.digitalSignature));
    if (hosts.isEmpty()) {
      return builder
          .addExtension(new ExtendedKeyUsageExtension(false, List.of(X500.OID_KP_CLIENT_AUTH)))
          .build();
    }
    return builder
        .addExtension(
            new ExtendedKeyUsageExtension(
                false, List.of(X500.OID_KP_CLIENT_AUTH, X500.OID_KP_SERVER_AUTH)))
        .addExtension(
            new SubjectAlternativeNamesExtension(
                false, hosts.stream().map(CertificateFolder::name).toList()))
        .build();
  }

  private static GeneralName name(String host) {
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    if (address == null && !host.matches("\\w[\\w.-]*")) {
      throw new IllegalArgumentException(host + " is neither a host name nor an IP address");
    }
    return address == null ? new GeneralName.DNSName(host) : new GeneralName.IPAddress(address);
  }

  /** A certificate that no CA has signed, and whose key is in no file. */
  static KeyedCertificate selfSigned() {
    try {
      KeyPair keys = newKeys();
      X500Principal name = new X500Principal("CN=marmot");
      Instant end = Instant.now().plus(Duration.ofDays(36_500));
      X509Certificate made =
          builder(name, keys.getPublic(), end, keys.getPrivate()).setIssuerDn(name).build();
      return KeyedCertificate.parse(
          pem("CERTIFICATE", made.getEncoded()),
          pem("PRIVATE KEY", keys.getPrivate().getEncoded()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot use TLS: " + e.getMessage(), e);
    }
  }

  private static X509CertificateBuilder builder(
      X500Principal subject, PublicKey key, Instant end, PrivateKey signer) {
    return new X509CertificateBuilder()
        .setSerialNumber(new BigInteger(SERIAL_BITS, new SecureRandom()).add(BigInteger.ONE))
        .setSubjectDn(subject)
        .setPublicKey(key)
        .setNotValidBefore(Instant.now().minus(BACKDATED).atZone(ZoneOffset.UTC))
        .setNotValidAfter(end.atZone(ZoneOffset.UTC))
        .setSigningKey(signer)
        .setSignatureAlgorithmName(KeyedCertificate.signatureAlgorithm(signer))
        .addExtension(new SubjectKeyIdentifierExtension(KeyUtil.getKeyIdentifier(key)));
  }

  private static KeyPair newKeys() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    return generator.generateKeyPair();
  }

  private void refuseExisting(String name) {
    for (Path file : List.of(key(name), certificate(name))) {
      if (Files.exists(file)) {
        throw new IllegalArgumentException(
            "there is " + file + " already; move it away, or give another directory");
      }
    }
  }

  private void write(String name, PrivateKey key, X509Certificate made)
      throws IOException, GeneralSecurityException {
    write(key(name), "PRIVATE KEY", key.getEncoded());
    write(certificate(name), "CERTIFICATE", made.getEncoded());
    Files.setPosixFilePermissions(certificate(name), PosixFilePermissions.fromString("rw-r--r--"));
  }

  private static void write(Path file, String label, byte[] content) throws IOException {
    DurableFile.write(file, pem(label, content).getBytes(StandardCharsets.US_ASCII));
  }

  /** As RFC 7468 has it. */
  private static String pem(String label, byte[] content) {
    String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
    return "-----BEGIN " + label + "-----\n" + lines + "\n-----END " + label + "-----\n";
  }
}
