package dev.marmot.sqlite.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.schema.TableSchema.UserTrigger.Event;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the text of a trigger says; SQLite itself has accepted each of these texts. */
class TriggerSqlTest {
  private static final String BODY = " ON t BEGIN DELETE FROM f; INSERT INTO f VALUES(1); END";

  @Test
  void event_isTheStatementThatFires_whateverNamesAndCommentsSay() {
    Map.of(
            "CREATE TRIGGER x AFTER INSERT", Event.INSERT,
            "CREATE TRIGGER after UPDATE OF a", Event.UPDATE,
            "CREATE TRIGGER \"AFTER DELETE\" BEFORE UPDATE", Event.UPDATE,
            "CREATE TRIGGER [insert] /* UPDATE */ delete", Event.DELETE,
            "create trigger main.'update' -- insert\n after delete", Event.DELETE)
        .forEach(
            (head, event) ->
                assertThat(TriggerSql.parse(head + BODY).event()).as(head).isEqualTo(event));
  }

  @Test
  void writes_areThoseOfTheBody() {
    assertThat(TriggerSql.parse("CREATE TRIGGER x DELETE" + BODY).writes())
        .containsExactly("f", "f");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          SELECT x, y FROM a, B AS z, "c d" WHERE x IN (y, z) ORDER BY x, y | a,b,c d
          SELECT f(x, y) FROM main.a JOIN b ON f(x, y), (c, d) GROUP BY x, y | a,b,c,d
          SELECT 1 FROM (SELECT x, y FROM a), b UNION SELECT x, y FROM c | a,b,c
          DELETE FROM gone WHERE x IN a AND x IS DISTINCT FROM y | a
          UPDATE t SET x=1, y=2 FROM a, b; INSERT INTO t(x, y) VALUES(1, 2) | a,b
          """)
  void reads_hasEachSourceOfAQuery_andNoColumn(String body, String tables) {
    assertThat(
            TriggerSql.parse("CREATE TRIGGER r AFTER INSERT ON t BEGIN " + body + "; END").reads())
        .containsExactlyInAnyOrder(tables.split(",", -1));
  }
}
