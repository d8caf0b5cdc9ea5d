package dev.marmot.node.cluster.start;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** The version and the identity of this build. */
public final class Version {
  private static final int BUILD_DIGITS = 12;
  private static final String BUILD = readBuild();

  private Version() {}

  /** From the jar's manifest; {@code development} when run from classes. */
  public static String current() {
    String version = Version.class.getPackage().getImplementationVersion();
    return version == null ? "development" : version;
  }

  /** A hash of the sources, which tells builds of one version apart. */
  public static String build() {
    return BUILD;
  }

  private static String readBuild() {
    try (InputStream hash = Version.class.getResourceAsStream("sources.sha256")) {
      return hash == null
          ? "development"
          : new String(hash.readNBytes(BUILD_DIGITS), StandardCharsets.US_ASCII);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read Marmot's jar; install it again", e);
    }
  }
}
