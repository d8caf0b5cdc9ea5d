package dev.marmot.sqlite.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class CountersTest {
  private static List<String> in(String body) {
    return Counters.in("CREATE TRIGGER x AFTER INSERT ON t BEGIN " + body + "; END").stream()
        .map(it -> it.table() + "." + it.column())
        .toList();
  }

  @Test
  void columnsThatGrowFromTheirOldValue() {
    assertThat(in("UPDATE s SET n = n + 1 WHERE id = NEW.s")).containsExactly("s.n");
    assertThat(in("UPDATE s SET at=1, \"N\"=ifnull(s.n, 0)-NEW.v, b=2")).containsExactly("s.N");
    assertThat(in("INSERT INTO s VALUES(1,1) ON CONFLICT DO UPDATE SET n=n+1, m=excluded.m"))
        .containsExactly("s.n");
    assertThat(in("UPDATE s SET n=(SELECT count(*) FROM t WHERE s=NEW.s)")).containsExactly("s.n");
    assertThat(in("UPDATE s SET n=CASE WHEN NEW.v THEN n+1 ELSE n END, m=0; UPDATE r SET k=k+1"))
        .containsExactly("s.n", "r.k");
  }

  @Test
  void columnsThatDoNot() {
    assertThat(in("UPDATE s SET n=NEW.n+1, changed=datetime('now')")).isEmpty();
    assertThat(in("UPDATE s SET name=trim(name) WHERE n=n+1")).isEmpty();
    assertThat(in("UPDATE s SET (a,b)=(SELECT 1,2); INSERT INTO l VALUES('SET n=n+1')")).isEmpty();
  }
}
