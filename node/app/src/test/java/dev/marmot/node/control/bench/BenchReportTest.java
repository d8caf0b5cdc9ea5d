package dev.marmot.node.control.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BenchReportTest {
  private static BenchReport run(double value, double bound) {
    return new BenchReport(
        new JsonObject(),
        List.of(
            Measurement.of("load", value, Unit.ROWS_A_SECOND, bound),
            Measurement.of("threads", bound, Unit.THREADS)));
  }

  @Test
  void median_isTakenOfEachFigureAndBoundByItself() {
    assertThat(BenchReport.median(List.of(run(1, 20), run(9, 30), run(2, 10))).measurements())
        .isEqualTo(run(2, 20).measurements());
    assertThat(BenchReport.median(List.of(run(1, 20), run(9, 30))).measurements())
        .isEqualTo(run(5, 25).measurements());
  }
}
