package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.SchemaPreview;
import dev.marmot.sqlite.Snapshot;
import java.util.List;
import org.junit.jupiter.api.Test;

class SchemaHoldTest {
  private boolean changes = true;

  private final SchemaHold hold =
      SchemaHold.of(
          new SchemaPreview() {
            @Override
            public boolean changes(OrderedSchema schema) {
              return changes;
            }

            @Override
            public boolean changes(Snapshot snapshot) {
              return changes;
            }

            @Override
            public List<String> describe(List<OrderedSchema> schema) {
              return List.of("create table t(a)");
            }
          });

  private static List<OrderedSchema> at(long position) {
    return List.of(new OrderedSchema(List.of(), 2, 1, position));
  }

  @Test
  void change_waitsUntilItIsAllowed_andTheNextOneAgain() {
    assertThat(hold.stops(at(5))).isTrue();
    assertThat(hold.rests()).isTrue();
    assertThat(hold.state())
        .hasValueSatisfying(
            why -> assertThat(why).contains("position 5", "node 2: create table t(a)", "apply"));
    hold.allow(3); // what waits is meant, too
    assertThat(hold.rests()).isFalse();
    assertThat(hold.stops(at(5))).isFalse();
    assertThat(hold.state()).isEmpty();
    assertThat(hold.stops(at(6))).isTrue();
  }

  @Test
  void change_doesNotWait_onceTheApplicationHasMadeIt() {
    assertThat(hold.stops(at(5))).isTrue();
    changes = false;
    assertThat(hold.stops(at(5))).isFalse();
    assertThat(hold.standsStill()).isFalse();
  }

  @Test
  void withoutAHold_nothingWaits() {
    assertThat(SchemaHold.none().stops(at(5))).isFalse();
  }
}
