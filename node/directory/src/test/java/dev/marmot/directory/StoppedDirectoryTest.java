package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.Cut;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.raft.LogId;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StoppedDirectoryTest {
  @ParameterizedTest
  @CsvSource({"7, 3, 0", "8, 3, 2", "7, 4, 2"})
  void orderLog_endsBeforeAPieceThatIsMissingOrOfAnotherTerm(
      long index, long term, int lost, @TempDir Path home) throws IOException {
    new Manifest(home.resolve(DirectoryReplica.MANIFEST)).close();
    StoppedDirectory stopped = new StoppedDirectory(home);
    stopped.entry(LogId.shard(1), 3, 7, ByteString.EMPTY);
    for (int number = 1; number <= 3; number++) {
      Cut.Builder cut = Cut.newBuilder().setNumber(number);
      if (number == 2) {
        cut.addPiecesBuilder().setShard(1).setIndex(index).setTerm(term);
      }
      stopped.entry(
          LogId.ORDER,
          1,
          number,
          OrderLogEntry.newBuilder()
              .addItems(OrderItem.newBuilder().setCut(cut))
              .build()
              .toByteString());
    }
    assertThat(stopped.lostCuts()).isEqualTo(lost);
    assertThat(stopped.lastWhole().orElse(3)).isEqualTo(3 - lost);
  }
}
