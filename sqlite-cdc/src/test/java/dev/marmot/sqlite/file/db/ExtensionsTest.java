package dev.marmot.sqlite.file.db;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real extensions are tried by scripts/check extensions. */
class ExtensionsTest {
  @TempDir Path directory;

  @Test
  void fileThatIsNoExtension_isRefusedByName_andNotLoadedLater() throws Exception {
    Path text = Files.writeString(directory.resolve("vec0.so"), "not a library");

    assertThatThrownBy(() -> Extensions.add(List.of(text)))
        .isInstanceOf(DatabaseFileException.class)
        .hasMessageStartingWith("cannot load the extension " + text);

    try (Connection connection = Extensions.connect(":memory:")) {
      assertThatThrownBy(
              () -> Statements.execute(connection, "SELECT load_extension('" + text + "')"))
          .hasMessageContaining("not authorized");
    }
  }
}
