package dev.marmot.sqlite.file.db;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.db.Ownership.Risk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OwnershipTest {
  private static final UnixUser MARMOT = new UnixUser(700, Set.of(700, 500, 800, 900, 950));

  @TempDir Path directory;
  @TempDir Path etc;
  private Path database;

  @BeforeEach
  void accounts() throws IOException {
    Assumptions.assumeTrue(FileAccess.of(directory).uid() == 0, "only root can give files away");
    database = directory.resolve("app.db");
    Files.writeString(etc.resolve("passwd"), "app:x:500:500::/:/bin/sh\n");
    Files.writeString(etc.resolve("group"), "app:x:500:\nboth:x:800:a,app\nother:x:900:apple\n");
  }

  @ParameterizedTest
  @CsvSource({
    "500, 501, 755,  500, 501, 600",
    "0,   800, 2770, 0,   800, 660",
    "0,   0,   777,  0,   0,   666",
    "0,   0,   1777, 0,   0,   600"
  })
  void assignNew_asRoot_followsTheDirectory(
      int uid, int gid, String mode, int fileUid, int fileGid, String fileMode) throws IOException {
    PrivateFiles.create(database);
    set(directory, uid, gid, mode);

    Ownership.assignNew(database);

    assertThat(FileAccess.of(database))
        .isEqualTo(new FileAccess(fileUid, fileGid, Integer.parseInt(fileMode, 8)));
  }

  @ParameterizedTest
  @CsvSource({
    "700, 700, 600, none", // Marmot's own
    "500, 500, 660, none", // the owner's primary group
    "500, 800, 660, none", // a supplementary group of both
    "0,   900, 660, none",
    "500, 600, 666, none",
    "500, 900, 660, certain", // the owner is not in the group
    "500, 600, 660, certain", // Marmot is not
    "500, 500, 640, certain",
    "500, 950, 660, possible", // a group of another container
    "501, 900, 660, possible", // a user of another container
    "700, 600, 660, possible"
  })
  void risk_ofAnotherUser_isJudgedByTheDatabaseOrElseItsDirectory(
      int uid, int gid, String mode, String expected) throws IOException {
    set(directory, uid, gid, mode);
    assertThat(kind(Ownership.risk(database, MARMOT, etc))).isEqualTo(expected);

    set(directory, 0, 0, "755");
    set(Files.createFile(database), uid, gid, mode);
    assertThat(kind(Ownership.risk(database, MARMOT, etc))).isEqualTo(expected);
  }

  @Test
  void risk_rootsDatabaseInAnotherUsersDirectory_namesTheCommand() throws IOException {
    set(directory, 500, 500, "755");
    PrivateFiles.create(database);

    assertThat(Ownership.risk(database).orElseThrow().advice()).contains("chown 500 " + database);
  }

  @Test
  void applyTo_asGroupMember_changesTheGroupAndKeepsTheOwner() throws IOException {
    set(Files.createFile(database), 700, 700, "600");

    new FileAccess(500, 800, 0660).applyTo(database, MARMOT);

    assertThat(FileAccess.of(database)).isEqualTo(new FileAccess(700, 800, 0660));
  }

  @Test
  void connect_afterTheDatabaseWasShared_sharesItsWalFiles() throws IOException, SQLException {
    DatabaseFile file = new DatabaseFile(PrivateFiles.create(database), Duration.ZERO);
    try (Connection first = file.connect()) {
      file.useWal(first);
      set(database, 500, 800, "660");

      file.connect().close();

      assertThat(FileAccess.of(Path.of(database + "-wal"))).isEqualTo(FileAccess.of(database));
      assertThat(FileAccess.of(Path.of(database + "-shm"))).isEqualTo(FileAccess.of(database));
    }
  }

  private static String kind(Optional<Risk> risk) {
    return risk.map(found -> found.certain() ? "certain" : "possible").orElse("none");
  }

  private static void set(Path path, int uid, int gid, String mode) throws IOException {
    Files.setAttribute(path, "unix:uid", uid);
    Files.setAttribute(path, "unix:gid", gid);
    Files.setAttribute(path, "unix:mode", Integer.parseInt(mode, 8));
  }
}
