package dev.marmot.node.common.units;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The forms in which people write values, each with its meaning or the reason for its refusal. */
class ValueFormsTest {
  private static final Instant NOW = Instant.parse("2026-03-02T13:12:54Z");

  @ParameterizedTest
  @CsvSource({
    "512KiB, 524288", "999999TiB, 1099510528264372224", "10M, 10485760", "10m, 10485760",
        "10Mi, 10485760",
    "10 MB, 10000000", "10\u00a0MiB, 10485760", "500mb, 500000000", "1.5GiB, 1610612736",
        "0.5g, 536870912",
    "1kB, 1000", "100B, 100", "1048576, 1048576"
  })
  void size(String text, long bytes) {
    assertThat(Sizes.parse(text)).isEqualTo(bytes);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "0", "0MiB", "-1M", "500", "1.5", "1,5G", "M", "10Mbit", "1G1M", "9999999T"})
  void size_isRefused(String text) {
    assertThatThrownBy(() -> Sizes.parse(text)).hasMessageStartingWith("must be");
  }

  @ParameterizedTest
  @CsvSource({
    "500ms, PT0.5S",
    "007s, PT7S",
    "2m, PT2M",
    "999999999d, P999999999D",
    "1.5h, PT90M",
    "1h30m, PT90M",
    "1h 30min, PT90M",
    "24h0m0s, P1D",
    "2w, P14D",
    "2 Weeks, P14D",
    "30S, PT30S",
    ".5s, PT0.5S",
    "0.1ms, PT0.001S",
    "PT1H30M, PT90M",
    "P1W, P7D",
    "P1DT12H, PT36H"
  })
  void duration(String text, Duration meaning) {
    assertThat(Durations.parse(text)).isEqualTo(meaning);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "0",
        "0s",
        "30",
        "1h30",
        "-1s",
        "1M",
        "P1M",
        "P",
        "1mo",
        "1y",
        "1,5h",
        "1s1h",
        "1m1m",
        "1000000000d"
      })
  void duration_isRefused(String text) {
    assertThatThrownBy(() -> Durations.parse(text)).hasMessageStartingWith("must be");
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "0s", "0h", "OFF", "false", "never"})
  void duration_mayBeZero(String text) {
    assertThat(Durations.parseOrZero(text)).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-03-02T13:02:54",
        "2026-03-02T13:02:54Z",
        "2026-03-02T14:02:54+01:00",
        "2026-03-02 13:02:54",
        "2026-03-02t13:02:54z",
        "2026/3/2 13:02:54",
        "2026-03-02 13:02:54,000",
        "2026-03-02 13:02:54 UTC",
        "2026-03-02 14:02:54+01",
        "2026-03-02 8:02:54 -0500",
        "2026-03-02 14:02:54 +0100 CET",
        "2026-03-02 14:02:54 Europe/Berlin",
        "@1772456574",
        "10m ago",
        "10 minutes ago"
      })
  void time(String text) {
    assertThat(Times.parse(text, NOW)).isEqualTo("2026-03-02T13:02:54Z");
  }

  @ParameterizedTest
  @CsvSource({
    "01/02/2026 13:00, must be a time",
    "2026-02-30 13:00, FEBRUARY 30",
    "2026-03-02 25:00, HourOfDay",
    "2026-03-02 13:00 CST, must end with UTC",
    "2026-03-02 1:00 PM, must end with UTC",
    "2026-10-25 02:30 Europe/Berlin, clocks of Europe/Berlin change"
  })
  void time_isRefused(String text, String why) {
    assertThatThrownBy(() -> Times.parse(text, NOW))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(why);
  }

  @Test
  void date_isItsStart() {
    assertThat(Times.parse("2026-03-02", NOW)).isEqualTo("2026-03-02T00:00:00Z");
  }

  @Test
  void numbers_takeGroupsAndTheirUnit() {
    assertThat(WholeNumbers.parse("20,000"))
        .isEqualTo(WholeNumbers.parse("20_000"))
        .isEqualTo(20_000);
    assertThatThrownBy(() -> WholeNumbers.parse("1,5")).hasMessage("must be a whole number");
    assertThat(WholeNumbers.ofBytes("2", 1 << 20)).isEqualTo(2);
    assertThat(WholeNumbers.ofBytes("2GiB", 1 << 20)).isEqualTo(2048);
    assertThat(WholeNumbers.ofTime("1h", Duration.ofDays(1))).isOne();
  }

  @Test
  void urlAuthority_takesNamesThatUriDoesNot() {
    assertThat(UrlAuthority.of(URI.create("s3://backups.2026/a")))
        .isEqualTo(new UrlAuthority("", "backups.2026", -1));
    assertThat(UrlAuthority.of(URI.create("sftp://a%40b@my_app:22/a")))
        .isEqualTo(new UrlAuthority("a@b", "my_app", 22));
    assertThat(UrlAuthority.of(URI.create("sftp://[::1]:22/a")).host()).isEqualTo("[::1]");
    assertThatThrownBy(() -> UrlAuthority.of(URI.create("s3:/a")))
        .hasMessageContaining("must have a host");
  }
}
