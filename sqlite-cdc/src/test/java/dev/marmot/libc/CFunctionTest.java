package dev.marmot.libc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CFunctionTest {
  private static final int ENOENT = 2;
  private static final int EBADF = 9;

  @TempDir Path folder;

  @Test
  void linux_hasEveryFunction() {
    assertThat(CFunction.values()).allMatch(CFunction::exists);
  }

  @Test
  void failure_isTheNegatedErrorNumber() {
    assertThat(CFunction.OPEN.call(folder.resolve("missing"), 0)).isEqualTo(-ENOENT);
    assertThat(CFunction.LSEEK.callLong(-1, 0, 0)).isEqualTo(-EBADF);
    assertThat(CFunction.describe(ENOENT)).isEqualTo("No such file or directory");
  }

  @Test
  void arraysAndLargeNumbers_travelBothWays() throws IOException {
    int descriptor = CFunction.OPEN.call(Files.writeString(folder.resolve("größe"), "marmot"), 0);
    byte[] read = new byte[3];

    assertThat(CFunction.PREAD.callLong(descriptor, read, read.length, 3)).isEqualTo(3);
    assertThat(read).asString(UTF_8).isEqualTo("mot");
    assertThat(CFunction.LSEEK.callLong(descriptor, 0xffff_ffffL, 0)).isEqualTo(0xffff_ffffL);
    assertThat(CFunction.CLOSE.call(descriptor)).isZero();
  }
}
