package dev.marmot.node.control.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.VerifyReply;
import dev.marmot.proto.v1.VerifyReport;
import org.junit.jupiter.api.Test;

class ProtoJsonTest {
  @Test
  void messageThatIsNotSet_isNotThere_otherFieldsAre() {
    assertThat(ProtoJson.line(MemberStatus.getDefaultInstance()))
        .startsWith("{\"node\":0,\"address\":\"\"")
        .doesNotContain("summary");
  }

  @Test
  void beforeRepair_isAnEmptyReportWithoutARepair() {
    VerifyReply.Builder reply =
        VerifyReply.newBuilder().setReport(VerifyReport.newBuilder().setEqual(true));

    assertThat(ProtoJson.line(reply))
        .startsWith("{\"report\":{\"equal\":true,\"position\":0,\"nodes\":[]")
        .contains("\"beforeRepair\":{\"equal\":false,\"position\":0,\"nodes\":[]")
        .endsWith(",\"resent\":0}");
  }
}
