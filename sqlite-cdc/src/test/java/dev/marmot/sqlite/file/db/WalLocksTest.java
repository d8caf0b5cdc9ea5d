package dev.marmot.sqlite.file.db;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

class WalLocksTest {
  @Test
  void onlyLocksOfTransactionsOnThisFile_count() {
    String listed =
        """
        1: POSIX  ADVISORY  READ 7 00:2a:55 126 126
        2: POSIX  ADVISORY  READ 7 00:2a:55 123 124
        3: POSIX  ADVISORY  READ 10 00:2a:55 128 128
        4: POSIX  ADVISORY  READ 11 00:2a:55 126 128
        5: POSIX  ADVISORY  READ 12 00:2a:55 123 123
        6: POSIX  ADVISORY  WRITE 12 00:2a:55 120 120
        6: -> POSIX  ADVISORY  WRITE 13 00:2a:55 120 120
        7: POSIX  ADVISORY  READ 14 fe:00:55 124 124
        8: POSIX  ADVISORY  READ 15 00:2a:155 0 EOF
        9: POSIX  ADVISORY  WRITE 16 00:2a:55 125 125
        10: OFDLCK ADVISORY  READ -1 00:2a:55 126 126
        """;
    String guard =
        "1: POSIX  ADVISORY  READ 7 00:2a:55 128 128\n2: OFDLCK ADVISORY  READ -1 00:2a:55 127 127";

    assertThat(WalLocks.parse(listed.lines().toList(), 55, 7, 0))
        .isEqualTo(new WalLocks(Set.of(11L, 12L, -1L), Set.of(12L), 3, 0));
    assertThat(WalLocks.parse(guard.lines().toList(), 55, 7, 0)).isEqualTo(WalLocks.NONE);
  }
}
