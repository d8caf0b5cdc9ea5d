package dev.marmot.sqlite.capture.patch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PackedRowsTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 3, 300, 32_766})
  void unpack_givesWhatWasPacked(int columns) {
    Random random = new Random(columns);
    List<Integer> all = IntStream.range(0, columns).boxed().toList();
    TableShape shape =
        new TableShape("t", false, List.of("k"), all.stream().map(i -> "c" + i).toList());
    List<List<Integer>> single = all.stream().skip(1).map(List::of).toList();
    ColumnGroups groups = new ColumnGroups(single, single, List.of(0), List.of());
    for (int i = 0; i <= 1_000 / columns; i++) {
      List<SqliteValue> values = all.stream().map(column -> value(random)).toList();
      RowImage before = new RowImage(shape, List.of(value(random)), values, false, false, i);
      RowImage after =
          before.with(
              values.stream().map(it -> random.nextBoolean() ? it : value(random)).toList());
      RowImage patch = after.edited(groups.diff(values, after.values()), false);

      for (RowImage row : List.of(before, patch, before.keyOnly().edited(Edit.DELETE, false))) {
        assertThat(PackedRows.unpack(PackedRows.pack(row), shape, i)).isEqualTo(row);
      }
    }
  }

  private static SqliteValue value(Random random) {
    byte[] bytes = new byte[random.nextInt(3) * random.nextInt(200)];
    random.nextBytes(bytes);
    return switch (random.nextInt(6)) {
      case 0 -> new SqliteValue.Int(random.nextLong() >> random.nextInt(Long.SIZE));
      case 1 -> new SqliteValue.Real(random.nextGaussian());
      case 2 -> new SqliteValue.Real(-0.0);
      case 3 -> new SqliteValue.Text(bytes);
      case 4 -> new SqliteValue.Blob(bytes);
      default -> SqliteValue.Null.NULL;
    };
  }
}
