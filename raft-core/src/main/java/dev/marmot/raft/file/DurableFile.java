package dev.marmot.raft.file;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SecureDirectoryStream;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import java.util.Set;

/**
 * Reads and writes small files whole: after a crash or a power loss a file has the old or the new
 * content. Stateless; one writer at a time for each file.
 */
public final class DurableFile {
  private DurableFile() {}

  /**
   * Reads the message that a file holds; empty if there is no file.
   *
   * @param remedy what the operator can do about a damaged file
   */
  public static <T> Optional<T> read(Path file, Parser<T> parser, String remedy)
      throws IOException {
    try {
      return Files.exists(file)
          ? Optional.of(parser.parseFrom(Files.readAllBytes(file)))
          : Optional.empty();
    } catch (InvalidProtocolBufferException e) {
      throw new IOException(
          "cannot read %s: it is damaged (%s); %s".formatted(file, e.getMessage(), remedy), e);
    }
  }

  /**
   * Replaces the file, and makes its directory if need be; returns when the content is on disk. A
   * new file is for this user alone; one that is there stays whose it is.
   */
  public static void write(Path file, byte[] content) throws IOException {
    Path directory = file.toAbsolutePath().getParent();
    if (directory == null) {
      throw new IOException("cannot write " + file + ": it has no directory");
    }
    Files.createDirectories(directory);
    Path temporary = directory.resolve(file.getFileName() + ".tmp");
    Files.deleteIfExists(temporary);
    try (FileChannel channel =
        FileChannel.open(
            temporary,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
      if (Files.exists(file)) {
        giveAccessOf(file, temporary);
      }
      ByteBuffer bytes = ByteBuffer.wrap(content);
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      channel.force(true);
    }
    Files.move(
        temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /** Else a service could not read any more what root has changed for it. */
  private static void giveAccessOf(Path file, Path next) throws IOException {
    PosixFileAttributes before = Files.readAttributes(file, PosixFileAttributes.class);
    PosixFileAttributeView view =
        Files.getFileAttributeView(next, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    PosixFileAttributes now = view.readAttributes();
    if (now.owner().getName().equals("root")) { // nobody else may give a file away
      view.setOwner(before.owner());
      view.setGroup(before.group());
    }
    if (view.readAttributes().group().equals(before.group())) {
      setPermissions(next, before.permissions());
    }
  }

  /** Follows no link that has taken the file's place. A path's own view does in Java 25. */
  static void setPermissions(Path file, Set<PosixFilePermission> permissions) throws IOException {
    try (DirectoryStream<Path> directory = Files.newDirectoryStream(file.resolveSibling("."))) {
      ((SecureDirectoryStream<Path>) directory)
          .getFileAttributeView(
              file.getFileName(), PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
          .setPermissions(permissions);
    }
  }
}
