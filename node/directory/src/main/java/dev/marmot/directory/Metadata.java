package dev.marmot.directory;

import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributeView;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives paths the owner, the permissions and the time of their entries. Stateless. */
final class Metadata {
  private static final Logger log = LoggerFactory.getLogger(Metadata.class);
  private static final boolean LINUX = System.getProperty("os.name").equals("Linux");

  private Metadata() {}

  static void set(Path place, FileEntry entry, Owners owners) throws IOException {
    owners.set(place, entry);
    if (entry.getKind() == FileEntry.Kind.DIRECTORY) {
      setDirectoryMode(
          place,
          (entry.getMode() & 0777) | FileAudit.OWNER_ACCESS,
          entry.getSpecialMode() & FileStat.SPECIAL);
    } else if (FileBlocks.hasContent(entry)) {
      Instant time = Instant.ofEpochSecond(0, entry.getModifiedNanos());
      if (time.isBefore(Instant.EPOCH) && LINUX) {
        Libc.setModified(place, time); // Java would set 1970
      } else {
        Files.getFileAttributeView(place, BasicFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
            .setTimes(FileTime.from(time), null, null);
      }
      setMode(place, entry.getMode());
    }
  }

  private static void setDirectoryMode(Path place, int mode, int special) throws IOException {
    FileStat stat = FileStat.of(place);
    if (stat.mode() == mode && stat.specialMode() == special) {
      return;
    }
    try {
      chmod(place, mode | special);
    } catch (FileSystemException e) {
      setMode(place, mode);
      log.atWarn()
          .addKeyValue("reason", e.getMessage())
          .log(
              "cannot set the set-group-ID bit of a directory; turn off RestrictSUIDSGID in the unit");
    }
  }

  static void setMode(Path place, int mode) throws IOException {
    chmod(place, mode & 0777);
  }

  private static void chmod(Path place, int mode) throws IOException {
    if (LINUX) {
      Libc.setMode(place, mode);
    } else {
      Files.setAttribute(place, "unix:mode", mode, LinkOption.NOFOLLOW_LINKS);
    }
  }
}
