package dev.marmot.node.directory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.directory.Exclusions;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class MappedFilesTest {
  @Test
  void onlySharedWritableFilesOfTheDirectory_areNamed() {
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
    assertThat(new MappedFiles(Path.of("/data"), new Exclusions(List.of("cache"))).written(maps))
        .containsExactly("store/data one.mdb");
  }
}
