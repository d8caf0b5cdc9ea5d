package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The launcher in an empty environment, as under cron. The shell writes the non-ASCII bytes. */
class LauncherIT {
  private static final String SCRIPT =
      """
      set -e
      file=$2/$(printf 'gr\\303\\266\\303\\237e.db') latin=$(printf 'caf\\351')
      : >"$file"
      printf "CREATE TABLE t(v); INSERT INTO t VALUES('$latin\\r\\n');" | "$1" sql "$file"
      LANG=xx_XX.UTF-8 "$1" sql "$file" "INSERT INTO t VALUES('$latin'); SELECT v FROM t" | od -An -tx1
      "$JAVA_HOME/bin/java" -jar target/marmot.jar doctor "$file" 2>&1 || true
      rm "$file"
      """;

  @Test
  void withoutALocale_pathsAndBytesSurvive(@TempDir Path directory) throws Exception {
    String output =
        Tools.run(
            List.of(
                "env",
                "-i",
                "PATH=" + System.getenv("PATH"),
                "JAVA_HOME=" + System.getProperty("java.home"),
                "MARMOT_CLASS_ARCHIVE=no",
                "sh",
                "-c",
                SCRIPT,
                "sh",
                "../scripts/marmot",
                directory.toString()),
            "");

    assertThat(output)
        .startsWith("63 61 66 e9 0d 0a 0a 63 61 66 e9 0a")
        .contains("set LC_ALL=C.UTF-8");
  }
}
