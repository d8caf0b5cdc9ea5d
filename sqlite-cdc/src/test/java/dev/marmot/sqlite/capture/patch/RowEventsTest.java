package dev.marmot.sqlite.capture.patch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.RowEvent;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

class RowEventsTest {
  private static final TableShape ITEM = new TableShape("item", false, List.of("k"), List.of());

  @Test
  void ofKey_decodesOnlyTheEventsAfterThePosition() throws SQLException {
    try (Connection mirror = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      RowEvents.create(mirror);
      RowEvents events = new RowEvents(mirror);
      events.add(move(1, 7, 8), List.of());
      events.add(move(2, 8, 7), List.of());
      events.add(move(3, 7, 9), List.of());
      events.add(move(4, 5, 6), List.of());
      events.add(move(5, 9, 7), List.of());
      events.add(move(6, 7, 7), List.of());
      Statements.execute(mirror, "UPDATE __marmot__event SET before=x'ff' WHERE position<=2");

      assertThat(events.ofKey(7, 2)).extracting(RowEvent::position).containsExactly(3L, 5L, 6L);
    }
  }

  @Test
  void batchOfDeletes_readsLikeItsEvents_inTheirPlaces() throws SQLException {
    try (Connection mirror = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      RowEvents.create(mirror);
      RowEvents events = new RowEvents(mirror);
      events.addDeletes(1, 1, List.of(row(5), row(6)), List.of());
      events.addDeletes(2, 1, List.of(row(7), row(8)), List.of(row(7), row(8)));
      events.add(move(3, 9, 7), List.of());

      assertThat(events.ofKey(7, 1)).extracting(RowEvent::id).containsExactly(3L, 5L);
      assertThat(events.remains(4).orElseThrow().keyHash()).isEqualTo(8);
      assertThat(Statements.number(mirror, "SELECT count(*) FROM __marmot__event")).isEqualTo(4);
      assertThat(events.leaving(6, 0)).singleElement().matches(it -> it.after().tombstone());
      assertThat(events.remains(2)).isEmpty();
    }
  }

  private static RowEvent move(long position, long from, long to) {
    return new RowEvent(0, position, 1, RowEvent.Kind.CHANGED, row(from), row(to));
  }

  private static RowImage row(long key) {
    return new RowImage(ITEM, List.of(new SqliteValue.Int(key)), List.of(), false, false, key);
  }
}
