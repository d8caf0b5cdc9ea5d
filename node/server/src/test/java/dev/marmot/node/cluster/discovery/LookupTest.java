package dev.marmot.node.cluster.discovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.config.Address;
import dev.marmot.node.config.Search;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LookupTest {
  @TempDir private Path directory;

  private static Search search(Path file) {
    return new Search(Search.Way.FILE, file.toString(), 8610, 3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE"})
  void file_mayComeFromWindows(Charset charset) throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("nodes"),
            "\uFEFFalpha:1 # Zürich\r\n\r\n2@my_app, gamma:3\r\n",
            charset);

    assertThat(Lookup.addresses(search(file)))
        .map(Address::toString)
        .containsExactly("alpha:1", "my_app:8610", "gamma:3");
  }

  @Test
  void wrongEntry_isReportedWithItsLine() throws IOException {
    Path file = Files.writeString(directory.resolve("nodes"), "alpha\nbe ta\n");

    assertThatThrownBy(() -> Lookup.addresses(search(file)))
        .hasMessageContaining("in line 2 has no valid host name");
  }
}
