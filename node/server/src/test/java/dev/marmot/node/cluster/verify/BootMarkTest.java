package dev.marmot.node.cluster.verify;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BootMarkTest {
  @Test
  void killOrCleanReboot_isNoCrash(@TempDir Path directory) throws IOException {
    assertThat(new BootMark(directory, "a").hasCrashed()).isFalse();
    try (BootMark afterKill = new BootMark(directory, "a")) {
      assertThat(afterKill.hasCrashed()).isFalse();
    }
    assertThat(new BootMark(directory, "b").hasCrashed()).isFalse();
  }

  @Test
  void crash_isRememberedUntilTheFileIsChecked(@TempDir Path directory) throws IOException {
    assertThat(new BootMark(directory, "a").hasCrashed()).isFalse();
    new BootMark(directory, "b").close();
    BootMark again = new BootMark(directory, "b");
    assertThat(again.hasCrashed()).isTrue();

    again.checked();

    assertThat(new BootMark(directory, "b").hasCrashed()).isFalse();
  }

  @Test
  void kill_countsAsACrashWhereTheBootIsNotKnown(@TempDir Path directory) throws IOException {
    assertThat(new BootMark(directory, "").hasCrashed()).isFalse();
    assertThat(new BootMark(directory, "").hasCrashed()).isTrue();
  }
}
