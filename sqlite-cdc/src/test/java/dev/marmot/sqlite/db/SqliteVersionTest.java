package dev.marmot.sqlite.db;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

/** The SQLite that an application supplies. */
class SqliteVersionTest {
  @Test
  void ours_hasNoWarning() {
    assertThat(SqliteVersion.check()).isEmpty();
  }

  @Test
  void versions_areComparedAsNumbers() {
    assertThatThrownBy(() -> SqliteVersion.judge("3.9.2", true))
        .hasMessageContainingAll("SQLite 3.9.2", SqliteVersion.OLDEST, "sqlite-jdbc");
    assertThat(SqliteVersion.judge(SqliteVersion.OLDEST, true).orElseThrow()).contains("WAL-reset");
    assertThat(SqliteVersion.judge("3.51.2", true)).isPresent();
    assertThat(SqliteVersion.judge("3.51.3", true)).isEmpty();
    assertThat(SqliteVersion.judge("3.100.0", true)).isEmpty();
    assertThatThrownBy(() -> SqliteVersion.judge("3.51.3", false)).hasMessageContaining("DBSTAT");
  }

  /** Linux has a faster way, so nothing else runs this one there. */
  @Test
  void theJvm_listsTheOneCopy() {
    NativeLibrary.load();
    assertThat(SqliteCopies.libraries(SqliteCopies.fromJvm())).hasSize(1);
  }
}
