package dev.marmot.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The options of the proxy. */
class ProxyConfigTest {
  private static final Map<String, String> LEAST =
      Map.of("proxy", "0.0.0.0:80", "proxy-to", "http://localhost:3000/");

  private static ConfigValues with(String option, String value) {
    Map<String, String> options = new HashMap<>(LEAST);
    options.put(option, value);
    return new ConfigValues(options);
  }

  @Test
  void readsFromALaggingFile_areAChoice() {
    ProxyConfig plain = ProxyConfig.read(new ConfigValues(LEAST)).orElseThrow();
    assertThat(plain.application()).isEqualTo(new Address("localhost", 3000));
    assertThat(plain.routing().forwardAll()).isTrue();
    assertThat(
            ProxyConfig.read(with("proxy-forward", "writes")).orElseThrow().routing().forwardAll())
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "proxy-to,https://a:1",
    "proxy-to,http://a:1/b",
    "proxy-to,127.0.0.1:80",
    "proxy-forward,some",
    "proxy-write-paths,login",
    "proxy-trust,front",
    "proxy-trust,10.0.0.0/33",
    "proxy-hold,0s",
    "proxy-max-body,1"
  })
  void invalidValue_isReported(String option, String value) {
    ConfigValues values = with(option, value);
    var unused = ProxyConfig.read(values);
    assertThat(values.faults()).extracting(ConfigFault::key).containsExactly(option);
  }

  @Test
  void eachAddress_needsTheOther() {
    LEAST.forEach(
        (option, value) -> {
          ConfigValues values = new ConfigValues(Map.of(option, value));
          assertThat(ProxyConfig.read(values)).isEmpty();
          assertThat(values.faults()).hasSize(1);
        });
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.0/9,10.127.0.1,true",
    "10.0.0.0/9,10.128.0.1,false",
    "::/0,10.0.0.1,false",
    "fd00::/8,fd12::1,true",
    "::1,0:0:0:0:0:0:0:1,true"
  })
  void subnet_holdsItsAddresses(String subnet, String address, boolean inside) {
    assertThat(Subnet.parse(subnet).contains(address)).isEqualTo(inside);
  }
}
