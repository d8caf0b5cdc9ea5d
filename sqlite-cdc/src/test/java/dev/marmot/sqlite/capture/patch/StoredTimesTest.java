package dev.marmot.sqlite.capture.patch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.capture.patch.StoredTimes.Write;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class StoredTimesTest {
  private final Connection mirror = DriverManager.getConnection("jdbc:sqlite::memory:");
  private final StoredTimes times;

  StoredTimesTest() throws SQLException {
    RowEvents.create(mirror);
    times = new StoredTimes(mirror);
  }

  @AfterEach
  void close() throws SQLException {
    mirror.close();
  }

  /** Its time is its position. */
  private void write(long position, long first, int count) throws SQLException {
    StoredTimes.Values values = new StoredTimes.Values(1, position);
    values.begin(position, -1);
    for (int i = 0; i < count; i++) {
      values.add(first + i);
    }
    times.add(position, 1, values);
  }

  private long indexed() throws SQLException {
    return Statements.number(mirror, "SELECT count(*) FROM temp.__marmot__time");
  }

  @Test
  void index_getsOnlyThePositionsThatALookupNeeds() throws SQLException {
    write(1, 100, 1_000);
    write(2, 7, 1);
    assertThat(Statements.number(mirror, "SELECT count(*) FROM temp.sqlite_schema")).isZero();

    assertThat(times.find(7, 2, 0, 2)).containsExactly(new Write(2, 1, 1, -1));
    write(3, 100, 1_000);
    assertThat(indexed()).isEqualTo(1);
  }

  @Test
  void index_forgetsWhatTheHistoryHas() throws SQLException {
    for (long position = 1; position <= 300; position++) {
      write(position, position * 1_000, 1_000);
      RowEvents.trim(mirror, position - 5);
      assertThat(times.find(position * 1_000, position, position - 5, position)).hasSize(1);
    }

    assertThat(indexed()).isLessThan(110_000);
  }

  /** Mirrors restart and install snapshots at different positions, and must still agree. */
  @Test
  void lookups_doNotDependOnEarlierOnes() throws SQLException {
    Random random = new Random(1);
    List<Long> written = new ArrayList<>();
    for (int position = 0; position < 3_000; position++) {
      written.add(random.nextLong(8));
      write(position, written.getLast(), 1);
      if (random.nextInt(position % 1_000 < 500 ? 2 : 60) == 0) {
        int start = Math.max(0, position - random.nextInt(50));
        int from = random.nextInt(start, position + 1);
        long value = random.nextLong(8);
        List<Long> expected = new ArrayList<>();
        for (int at = position; at >= from; at--) {
          if (written.get(at) == value) {
            expected.add((long) at);
          }
        }

        assertThat(times.find(value, from, start, position)).map(Write::millis).isEqualTo(expected);
      }
    }
  }
}
