package dev.marmot.node.control.directory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.directory.Exclusions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MappedFilesTest {
  @TempDir Path proc;

  private List<String> written(String root, String maps, String mounts) throws IOException {
    Path process = Files.createDirectories(proc.resolve("7"));
    Files.writeString(process.resolve("maps"), maps);
    Files.writeString(process.resolve("mountinfo"), mounts);
    Files.writeString(
        Files.createDirectory(proc.resolve("self")).resolve("mountinfo"),
        "1 0 254:0 / / rw - ext4 /dev/vda rw\n2 1 254:1 /@srv /srv rw - btrfs /dev/vdb rw\n");
    return new MappedFiles(Path.of(root), new Exclusions(List.of("cache")))
        .written(process)
        .toList();
  }

  @Test
  void onlySharedWritableFilesOfTheDirectory_areNamed() throws IOException {
    String maps =
        """
        7f00-7f01 rw-s 00000000 fe:00 11     /data/store/data one.mdb
        7f01-7f02 rw-s 00000000 fe:00 12     /data/app.db-shm
        7f02-7f03 r--s 00000000 fe:00 13     /data/app.db
        7f03-7f04 rw-p 00000000 fe:00 14     /data/plugin.so
        7f04-7f05 rw-s 00000000 fe:00 15     /data/cache/counters
        7f05-7f06 rw-s 00000000 fe:00 16     /data2/other
        7f06-7f07 rw-p 00000000 00:00 0
        """;
    assertThat(written("/data", maps, "")).containsExactly("store/data one.mdb");
  }

  @Test
  void pathsOfAContainer_areTranslatedByItsMounts() throws IOException {
    String maps =
        """
        7f00-7f01 rw-s 00000000 00:2a 11     /data/counter
        7f01-7f02 rw-s 00000000 00:2a 12     /var/my index/terms
        7f02-7f03 rw-s 00000000 00:2a 13     /etc/one.map
        7f03-7f04 rw-s 00000000 00:31 14     /tmp/scratch
        """;
    String mounts =
        """
        9 8 0:49 / / rw - overlay overlay rw
        10 9 254:1 /@srv/box /data rw - btrfs /dev/vdb rw
        11 9 254:1 /@srv/box/search /var/my\\040index rw - btrfs /dev/vdb rw
        12 9 254:1 /@srv/box/single /etc/one.map rw - btrfs /dev/vdb rw
        """;

    assertThat(written("/srv/box", maps, mounts))
        .containsExactly("counter", "search/terms", "single");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void openFiles_areNamedOnlyWithAsynchronousWrites(boolean ring) throws IOException {
    Path process = Files.createDirectories(proc.resolve("7/fd")).resolveSibling("");
    Files.createSymbolicLink(process.resolve("fd/3"), Path.of("/data/table.dat"));
    Files.createSymbolicLink(process.resolve("fd/4"), Path.of("socket:[5]"));

    assertThat(
            written(
                "/data", ring ? "7f00-7f01 rw-s 00000000 00:13 9     /[aio] (deleted)" : "", ""))
        .isEqualTo(ring ? List.of("table.dat") : List.of());
  }
}
