package dev.marmot.sqlite.file.scratch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.mirror.storage.Mirror;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The oracles are the collections of the JDK. */
final class ScratchTest {
  private static final TableShape SHAPE =
      new TableShape("t", false, List.of("id"), List.of("a", "b", "c"));

  @TempDir Path directory;

  private record Element(
      RowImage row,
      Optional<RowImage> other,
      List<Conflict.Reason> reasons,
      @Nullable Integer number) {}

  private static RowImage row(Random random) {
    byte[] bytes = new byte[random.nextInt(100) == 0 ? 100_000 : random.nextInt(20)];
    random.nextBytes(bytes);
    long key = random.nextInt(300);
    return new RowImage(
            SHAPE,
            List.of(new SqliteValue.Int(key)),
            List.of(
                new SqliteValue.Real(-0.0),
                random.nextBoolean() ? new SqliteValue.Text(bytes) : new SqliteValue.Blob(bytes),
                SqliteValue.Null.NULL),
            false,
            false,
            key)
        .edited(
            new Edit(
                Edit.Kind.PATCH,
                List.of(new Edit.Former(1, new SqliteValue.Int(random.nextLong()), true))),
            random.nextBoolean())
        .writtenAt(random.nextLong());
  }

  private static Element element(Random random) {
    return new Element(
        row(random),
        Optional.of(row(random)).filter(_ -> random.nextBoolean()),
        List.of(Conflict.Reason.UNDONE),
        random.nextBoolean() ? null : random.nextInt());
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 10_000, Long.MAX_VALUE})
  void collections_actAlike_onTheHeapAndOnDisk(long heapBytes) throws Exception {
    Random random = new Random(1);
    try (Connection database =
            DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("a.db"));
        Scratch scratch = new Scratch(database, heapBytes)) {
      List<Element> list = scratch.list();
      List<Element> expectedList = new ArrayList<>();
      Map<List<Object>, Element> map = scratch.map();
      Map<List<Object>, Element> expectedMap = new LinkedHashMap<>();

      for (int i = 0; i < 3_000; i++) {
        Element element = element(random);
        List<Object> key = List.of("t", element.row().keyOnly());
        list.add(element);
        expectedList.add(element);
        int index = random.nextInt(list.size());
        assertThat(list.set(index, element)).isEqualTo(expectedList.set(index, element));
        assertThat(map.containsKey(key)).isEqualTo(expectedMap.containsKey(key));
        if (random.nextInt(3) == 0) {
          assertThat(map.remove(key)).isEqualTo(expectedMap.remove(key));
        } else {
          assertThat(map.put(key, element)).isEqualTo(expectedMap.put(key, element));
        }
      }

      assertThat(List.copyOf(list)).isEqualTo(expectedList);
      assertThat(List.copyOf(map.entrySet())).isEqualTo(List.copyOf(expectedMap.entrySet()));
      assertThat(directory)
          .as("the file has no name that a kill could leave")
          .isDirectoryNotContaining("glob:**scratch*");
    }
  }

  @Test
  void directoryThatFails_isNamed_andSaysNothingOfTheMirror() throws Exception {
    Path gone = Files.createDirectory(directory.resolve("gone"));
    try (Connection database = DriverManager.getConnection("jdbc:sqlite:" + gone.resolve("a.db"));
        Scratch scratch = new Scratch(database, 0)) {
      Files.move(gone, directory.resolve("moved"));

      assertThatThrownBy(() -> scratch.list().add(1L))
          .hasMessageContaining("cannot use a temporary file in " + gone)
          .matches(Mirror::isDiskFault);
    }
  }
}
