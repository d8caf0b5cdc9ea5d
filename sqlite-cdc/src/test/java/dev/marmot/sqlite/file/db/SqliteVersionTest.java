package dev.marmot.sqlite.file.db;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

/** The SQLite that an application supplies. */
class SqliteVersionTest {
  @Test
  void ours_isAccepted() {
    assertThatCode(SqliteVersion::check).doesNotThrowAnyException();
  }

  @Test
  void versions_areComparedAsNumbers() {
    assertThatThrownBy(() -> SqliteVersion.judge("3.9.2", true))
        .hasMessageContainingAll("SQLite 3.9.2", "3.51.3", "sqlite-jdbc");
    assertThatThrownBy(() -> SqliteVersion.judge("3.51.2", true)).hasMessageContaining("3.51.3");
    SqliteVersion.judge("3.51.3", true);
    SqliteVersion.judge("3.100.0", true);
    assertThatThrownBy(() -> SqliteVersion.judge("3.51.3", false)).hasMessageContaining("DBSTAT");
  }

  /** Linux has a faster way, so nothing else runs this one there. */
  @Test
  void theJvm_listsTheOneCopy() {
    NativeLibrary.load();
    assertThat(SqliteCopies.libraries(SqliteCopies.fromJvm())).hasSize(1);
  }
}
