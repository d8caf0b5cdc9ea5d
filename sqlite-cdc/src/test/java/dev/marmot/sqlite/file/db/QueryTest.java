package dev.marmot.sqlite.file.db;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.lang.ref.WeakReference;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

class QueryTest {
  @Test
  void largeValue_isNotKeptByTheStatementThatWroteIt() throws SQLException {
    try (Connection db = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      Statements.execute(db, "CREATE TABLE photo(data)");
      try (Query insert = new Query(db, "INSERT INTO photo VALUES(?1)")) {
        WeakReference<byte[]> value = bindLargeValue(insert);

        assertThat(insert.updateOnce()).isOne();

        await()
            .until(
                () -> {
                  System.gc();
                  return value.get() == null;
                });
        assertThat(Statements.number(db, "SELECT length(data) FROM photo")).isEqualTo(1 << 20);
      }
    }
  }

  private static WeakReference<byte[]> bindLargeValue(Query query) {
    byte[] value = new byte[1 << 20];
    query.bind(1, value);
    return new WeakReference<>(value);
  }
}
