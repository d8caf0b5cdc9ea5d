package dev.marmot.sqlite.capture.watch;

/**
 * The state of a file at one moment. Two are equal only if nothing was committed in between, and
 * the file was neither replaced nor overwritten. Immutable.
 */
public final class FileStamp {
  private final Sight attributes;
  private final long dataVersion;

  FileStamp(Sight attributes, long dataVersion) {
    this.attributes = attributes;
    this.dataVersion = dataVersion;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof FileStamp stamp
        && dataVersion == stamp.dataVersion
        && attributes.equals(stamp.attributes);
  }

  @Override
  public int hashCode() {
    return Long.hashCode(dataVersion);
  }
}
