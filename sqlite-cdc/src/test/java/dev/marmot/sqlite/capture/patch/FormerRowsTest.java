package dev.marmot.sqlite.capture.patch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The reader gives what a plain list of all replaced rows gives. */
class FormerRowsTest {
  private static final int KEYS = 300;
  private static final List<TableShape> SHAPES =
      List.of(
          new TableShape("a", false, List.of("id"), List.of("v")),
          new TableShape("b", false, List.of("id"), List.of("w")));

  private final Random random = new Random(1);
  private final long[] hashes =
      LongStream.concat(LongStream.of(Long.MIN_VALUE, Long.MAX_VALUE), random.longs(KEYS - 2))
          .toArray();
  private final NavigableMap<Long, Map<Long, FormerRowReader.Replaced>> model = new TreeMap<>();
  private Connection db;
  private FormerRows rows;
  private FormerRowReader reader;

  @BeforeEach
  void open() throws SQLException {
    db = DriverManager.getConnection("jdbc:sqlite::memory:");
    Statements.execute(db, "CREATE TABLE __marmot_state AS SELECT 0 AS position");
    FormerRows.create(db);
    rows = new FormerRows(db);
    reader = new FormerRowReader(db);
  }

  @AfterEach
  void close() throws SQLException {
    db.close();
  }

  @Test
  void at_acrossBatchesAndTrims_isTheFirstRowReplacedLater() throws SQLException {
    long floor = 0;
    for (long position = 1; position <= 150; position++) {
      write(position, random.nextInt(random.nextBoolean() ? 3 : KEYS));
      if (random.nextInt(4) == 0) {
        floor = random.nextLong(floor, position + 1);
        rows.trim(floor);
      }
      if (random.nextBoolean()) {
        assertThat(reader.begin()).isEqualTo(floor);
        compare(random.nextLong(floor, position + 1));
      }
    }
  }

  @Test
  void trim_leavesNoValuesAndAShortIndex() throws SQLException {
    for (long position = 1; position <= 20; position++) {
      write(position, 10);
      compare(reader.begin());
      rows.trim(position);
    }

    assertThat(Statements.number(db, "SELECT sum(length(images)) FROM __marmot__former")).isZero();
    assertThat(Statements.number(db, "SELECT count(*) FROM __marmot_former_key")).isLessThan(40);
  }

  @Test
  void missingRow_isUnknownBeforeThePositionThatSuppliesIt() throws SQLException {
    FormerRowReader.Replaced unknown = new FormerRowReader.Replaced(null);
    rows.addUnknown(hashes[0]);
    assertThat(reader.at(hashes[0], reader.begin())).isEqualTo(unknown);
    assertThat(reader.anyUnknownAt(5)).isTrue();

    rows.knownFrom(hashes[0], 5);
    rows.add(row(0), 5);
    rows.flush();

    assertThat(reader.at(hashes[0], reader.begin())).isEqualTo(unknown);
    assertThat(reader.anyUnknownAt(4)).isTrue();
    assertThat(reader.at(hashes[0], 5)).isNull();
    assertThat(reader.anyUnknownAt(5)).isFalse();
  }

  private RowImage row(int key) {
    byte[] value = new byte[random.nextInt(random.nextInt(50) == 0 ? 40_000 : 200)];
    random.nextBytes(value);
    RowImage row =
        new RowImage(
            SHAPES.get(key % 50 == 0 ? 0 : 1),
            List.of(new SqliteValue.Int(key)),
            List.of(new SqliteValue.Blob(value)),
            false,
            false,
            hashes[key]);
    return random.nextInt(5) == 0 ? row.keyOnly() : row;
  }

  private void write(long position, int count) throws SQLException {
    Map<Long, FormerRowReader.Replaced> written = new HashMap<>();
    for (int key : random.ints(count, 0, KEYS).toArray()) {
      RowImage row = random.nextInt(100) == 0 ? null : row(key);
      if (row == null) {
        rows.knownFrom(hashes[key], position);
      } else {
        rows.add(row, position);
      }
      written.putIfAbsent(hashes[key], new FormerRowReader.Replaced(row));
    }
    rows.flush();
    model.put(position, written);
  }

  private void compare(long position) throws SQLException {
    Map<Long, FormerRowReader.Replaced> expected = new HashMap<>();
    model.tailMap(position, false).values().forEach(later -> later.forEach(expected::putIfAbsent));
    for (long hash : hashes) {
      assertThat(reader.at(hash, position)).isEqualTo(expected.get(hash));
    }
    Map<Long, FormerRowReader.Replaced> visited = new HashMap<>();
    reader.forEachAt(
        position, row -> visited.put(row.keyHash(), new FormerRowReader.Replaced(row)) == null);
    expected.values().removeIf(replaced -> replaced.image() == null);
    assertThat(visited).isEqualTo(expected);
  }
}
