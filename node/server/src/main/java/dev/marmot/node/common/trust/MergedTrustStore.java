package dev.marmot.node.common.trust;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.KeyStoreSpi;
import java.security.NoSuchAlgorithmException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.util.Collections;
import java.util.Date;
import java.util.Enumeration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A read-only trust store: the file that Java loads, and further CAs. Immutable once loaded. */
final class MergedTrustStore extends KeyStoreSpi {
  private static final String READ_ONLY = "the trust store of the system is read-only";

  private final Supplier<List<Certificate>> further;
  private final Map<String, Certificate> entries = new LinkedHashMap<>();

  MergedTrustStore(Supplier<List<Certificate>> further) {
    this.further = further;
  }

  @Override
  public void engineLoad(@Nullable InputStream file, char @Nullable [] password)
      throws IOException, NoSuchAlgorithmException, CertificateException {
    try {
      KeyStore own = KeyStore.getInstance(KeyStore.getDefaultType());
      own.load(file, password);
      for (String alias : Collections.list(own.aliases())) {
        if (own.isCertificateEntry(alias)) {
          entries.put(alias, own.getCertificate(alias));
        }
      }
    } catch (KeyStoreException e) {
      throw new IOException("cannot read Java's CA certificates: " + e.getMessage(), e);
    }
    further.get().forEach(certificate -> entries.put("system-" + entries.size(), certificate));
  }

  @Override
  public Enumeration<String> engineAliases() {
    return Collections.enumeration(entries.keySet());
  }

  @Override
  public int engineSize() {
    return entries.size();
  }

  @Override
  public boolean engineContainsAlias(String alias) {
    return entries.containsKey(alias);
  }

  @Override
  public boolean engineIsCertificateEntry(String alias) {
    return entries.containsKey(alias);
  }

  @Override
  public @Nullable Certificate engineGetCertificate(String alias) {
    return entries.get(alias);
  }

  @Override
  public @Nullable String engineGetCertificateAlias(Certificate certificate) {
    return entries.entrySet().stream()
        .filter(entry -> entry.getValue().equals(certificate))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(null);
  }

  @Override
  public boolean engineIsKeyEntry(String alias) {
    return false;
  }

  @Override
  public @Nullable Key engineGetKey(String alias, char[] password) {
    return null;
  }

  @Override
  public Certificate @Nullable [] engineGetCertificateChain(String alias) {
    return null;
  }

  @Override
  public @Nullable Date engineGetCreationDate(String alias) {
    return null;
  }

  @Override
  public void engineSetKeyEntry(String alias, Key key, char[] password, Certificate[] chain)
      throws KeyStoreException {
    throw new KeyStoreException(READ_ONLY);
  }

  @Override
  public void engineSetKeyEntry(String alias, byte[] key, Certificate[] chain)
      throws KeyStoreException {
    throw new KeyStoreException(READ_ONLY);
  }

  @Override
  public void engineSetCertificateEntry(String alias, Certificate certificate)
      throws KeyStoreException {
    throw new KeyStoreException(READ_ONLY);
  }

  @Override
  public void engineDeleteEntry(String alias) throws KeyStoreException {
    throw new KeyStoreException(READ_ONLY);
  }

  @Override
  public void engineStore(OutputStream file, char[] password) throws IOException {
    throw new IOException(READ_ONLY);
  }
}
