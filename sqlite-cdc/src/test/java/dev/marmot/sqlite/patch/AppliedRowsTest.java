package dev.marmot.sqlite.patch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AppliedRowsTest {
  private static final TableShape SHAPE = new TableShape("t", true, List.of(), List.of("n"));

  @ParameterizedTest
  @CsvSource({"100, false", "30000, false", "300000, true"})
  void writtenKey_neverLooksUnwrittenOrOutdated(int keys, boolean othersAreUnknown) {
    AppliedRows all = new AppliedRows();
    for (long version = 1; version <= 2; version++) {
      AppliedRows transaction = new AppliedRows();
      for (long key = 0; key < keys; key++) {
        transaction.add(row(key, version));
      }
      all.addAll(transaction);
    }

    for (long key = 0; key < keys; key++) {
      if (keys == 100 || !all.isUnknown(key)) {
        assertThat(all.get(key)).isEqualTo(row(key, 2));
      }
    }
    assertThat(all.isUnknown(keys)).isEqualTo(othersAreUnknown);
  }

  private static RowImage row(long key, long value) {
    return new RowImage(
        SHAPE,
        List.of(new SqliteValue.Int(key)),
        List.of(new SqliteValue.Int(value)),
        false,
        false,
        key);
  }
}
