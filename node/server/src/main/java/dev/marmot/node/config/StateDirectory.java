package dev.marmot.node.config;

import dev.marmot.node.common.text.TextFiles;
import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.CertificateFolder;
import dev.marmot.node.common.trust.JoinToken;
import dev.marmot.node.common.trust.KeyedCertificate;
import dev.marmot.node.common.trust.NodeName;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.file.DurableFile;
import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The configuration and credentials that {@code marmot init} and {@code marmot join} create.
 * Immutable.
 */
public record StateDirectory(Path path) {
  /** The option that names it. */
  public static final String OPTION = "state-dir";

  private static final String OWN_KEY = "node";

  public StateDirectory {
    path = path.toAbsolutePath().normalize();
  }

  /** Returns the one that these options name. */
  public static Optional<StateDirectory> of(Map<String, String> options) {
    return Optional.ofNullable(options.get(OPTION))
        .filter(text -> !text.isBlank())
        .map(text -> new StateDirectory(Path.of(text.strip())));
  }

  /** Written last, so it marks a finished set-up. */
  public Path config() {
    return path.resolve("marmot.yaml");
  }

  public Path authKeyFile() {
    return path.resolve("auth-key");
  }

  public Path registry() {
    return path.resolve("registry");
  }

  /** Exists until this node has taken the place of the member with its id. */
  public Path replacing() {
    return path.resolve("replacing");
  }

  public CertificateFolder certificates() {
    return new CertificateFolder(path);
  }

  public Path certificate(NodeId node) {
    return certificates().certificate(NodeName.DEFAULT.of(node));
  }

  public Path privateKey() {
    return certificates().key(OWN_KEY);
  }

  /** Creates this node's key pair at the first call. */
  public byte[] publicKey() throws IOException, GeneralSecurityException {
    return certificates().publicKey(OWN_KEY);
  }

  /** Missing on a witness. */
  public Path authorityKey() {
    return certificates().key("ca");
  }

  public KeyedCertificate authority() {
    return certificates().signer();
  }

  /** Returns the certificate of the CA that signs, in DER. */
  public byte[] authorityCertificate() throws IOException, GeneralSecurityException {
    return Authorities.certificates(TextFiles.read(certificates().authority())).get(0).getEncoded();
  }

  /** Returns what a token of this cluster pins. */
  public String pin() throws IOException, GeneralSecurityException {
    return JoinToken.pinOf(authorityCertificate());
  }

  /** Returns the secret of the control API, or throws {@link IllegalArgumentException}. */
  public AuthKey authKey() {
    try {
      AuthKey key = AuthKey.of(TextFiles.read(authKeyFile()).strip());
      if (!key.isSet()) {
        throw new IllegalArgumentException("has an empty auth-key; write a random secret into it");
      }
      return key;
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "must be a directory of `marmot init` or `marmot join`: " + FileFaults.advice(e), e);
    }
  }

  /** Returns the Raft addresses of the other servers, as last known. */
  public List<Address> servers() throws IOException {
    Path file = path.resolve("servers");
    try {
      return Files.exists(file)
          ? TextFiles.read(file)
              .lines()
              .map(String::strip)
              .filter(line -> !line.isEmpty())
              .map(Address::parse)
              .toList()
          : List.of();
    } catch (IllegalArgumentException e) {
      throw new IOException("cannot read %s: each line %s".formatted(file, e.getMessage()), e);
    }
  }

  public void saveServers(List<String> addresses) throws IOException {
    write(path.resolve("servers"), String.join("\n", addresses) + "\n");
  }

  /** Whether a set-up creates an entry of this name; the directory may hold others. */
  public static boolean isOwn(Path entry) {
    return String.valueOf(entry.getFileName())
        .matches(
            "(marmot\\.yaml|auth-key|registry|replacing|servers|raft|next-ca|(ca|node|node-[0-9]+)\\.(crt|key|pub))(\\.tmp)?");
  }

  /** Replaces one of its files atomically. */
  public static void write(Path file, String text) throws IOException {
    DurableFile.write(file, text.getBytes(StandardCharsets.UTF_8));
  }
}
