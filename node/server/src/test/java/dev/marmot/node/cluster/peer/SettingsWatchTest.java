package dev.marmot.node.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.file.settings.SharedOptions;
import dev.marmot.sqlite.schema.TablePatterns;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A setting changes only when all servers agree on it. */
class SettingsWatchTest {
  private static final SharedOptions USUAL = SharedOptions.DEFAULT;
  private static final SharedOptions RESERVE =
      new SharedOptions(OptionalInt.of(5000), TablePatterns.NONE, USUAL.conflictRows());
  private static final SharedOptions RESERVE_AND_PATTERNS =
      new SharedOptions(
          OptionalInt.of(5000), TablePatterns.of(List.of("a&b=*", "log_*")), USUAL.conflictRows());

  private static Optional<ClusterSettings> settings(long version, SharedOptions options) {
    return Optional.of(new ClusterSettings(version, Set.of(1, 7), options));
  }

  private static Optional<ClusterSettings> next(
      Optional<ClusterSettings> present, SharedOptions mine, SharedOptions... theirs) {
    return SettingsWatch.next(
        present, mine, Stream.of(theirs).map(it -> Map.copyOf(it.byOption())).toList());
  }

  @Test
  void oneServerDiffers_nothingChanges() {
    assertThat(next(settings(0, USUAL), RESERVE, USUAL, USUAL)).isEmpty();
    assertThat(next(settings(3, USUAL), RESERVE, RESERVE, USUAL)).isEmpty();
  }

  @Test
  void eachOptionChanges_whenAllHaveIt() {
    assertThat(next(settings(3, USUAL), RESERVE_AND_PATTERNS, RESERVE, RESERVE_AND_PATTERNS))
        .isEqualTo(settings(4, RESERVE));
  }

  @Test
  void aFounderWithUnusualOptions_hasThemOrdered() {
    assertThat(next(settings(0, RESERVE), RESERVE, USUAL, USUAL)).isEqualTo(settings(1, RESERVE));
  }

  @Test
  void storedSettingsWithARemovedOption_areRead() {
    String stored =
        "founders=1+7&inserted-twice=keep-last&key-reserve=5000&max-conflicts=100000&no-key-blocks=&version=3&defaults=inserted-twice%3Dkeep-both";

    assertThat(settings(3, RESERVE)).contains(ClusterSettings.parse(stored));
  }

  @Test
  void anUpgradedCluster_getsItsFirstSettings() {
    assertThat(next(Optional.empty(), RESERVE, RESERVE, RESERVE))
        .contains(new ClusterSettings(1, Set.of(), RESERVE));
  }

  @Test
  void settings_surviveTheirText() {
    ClusterSettings settings = settings(2, RESERVE_AND_PATTERNS).orElseThrow();

    assertThat(ClusterSettings.parse(settings.text())).isEqualTo(settings);
  }
}
