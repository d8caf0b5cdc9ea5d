package dev.marmot.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A credential in a URL is refused where there is a better place, and is never shown. */
final class UrlSecretsTest {
  private static NodeConfig load(String option, String value) {
    return NodeConfigLoader.load(
        Map.of("node-id", "1", "db-path", "a.db", "insecure", "true", option, value), Map.of());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      snapshot-store | s3://b/x?sse_customer_key=hunter2               | RCLONE_S3_SSE_CUSTOMER_KEY
      snapshot-store | s3://b/x?acl=a&sse-customer-key-base64=hunter2  | RCLONE_S3_SSE_CUSTOMER_KEY_BASE64
      snapshot-store | s3://b/x?SECRET_ACCESS_KEY=hunter2              | AWS_SECRET_ACCESS_KEY
      snapshot-store | s3://b/x?ibm_api_key=hunter2                    | RCLONE_S3_IBM_API_KEY
      snapshot-store | s3://b/x?endpoint=https://me:hunter2@host       | RCLONE_S3_ENDPOINT
      snapshot-store | s3://id:hunter2@b/x                             | AWS_SECRET_ACCESS_KEY
      snapshot-store | s3://id:a/hunter2@b/x                           | must have a host name
      restore-from   | sftp://me:hunter2@host/x                        | MARMOT_STORE_PASSWORD
      restore-from   | sftp://me:1234hunter2^@host/x                   | valid URL
      snapshot-store | sftp://me@host/x?socks_proxy=me:hunter2@host:1  | RCLONE_SFTP_SOCKS_PROXY
      snapshot-store | webdavs://host/x?headers=Cookie,hunter2         | RCLONE_WEBDAV_HEADERS
      snapshot-store | rclone::s3,acl=a,secret_access_key=hunter2:b    | must be a directory
      sink           | a nats://hunter2@host                           | MARMOT_SINK_A_SECRET
      sink           | a https://host/x?code=hunter2 batch=0           | batch: must be
      nats-url       | nats://me:hunter2@host:4222                     | MARMOT_SINK_NATS_SECRET
      otlp-url       | https://host/v1/metrics?k=hunter2               | OTEL_EXPORTER_OTLP_HEADERS
      """)
  void refusal_namesTheRemedy_butNotTheSecret(String option, String value, String words) {
    assertThatThrownBy(() -> load(option, value))
        .isInstanceOf(InvalidConfigException.class)
        .hasMessageContaining(words)
        .hasMessageNotContaining("hunter2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "s3://b/x?access_key_id=AKIA&sse_kms_key_id=arn:a&sse_customer_algorithm=AES256",
        "s3://backups.2026/x?endpoint=http://my_minio:9000&shared_credentials_file=/c",
        "sftp://me@my_host:22/x?key_file=/k&known_hosts_file=/h&key_use_agent=true",
        "webdavs://me%40example.org@host/x?headers=X-Tenant,shop"
      })
  void harmlessSettings_areAcceptedAndShown(String url) {
    assertThat(load("snapshot-store", url).options()).containsEntry("snapshot-store", url);
  }

  @Test
  void webhookQuery_isUsedButNotShown() {
    NodeConfig config =
        load("sink", "a https://host:8443/x?code=hunter2,b http://my_app:80/y?hunter2 batch=5");
    assertThat(config.feed().sinks().get(0).url()).hasQuery("code=hunter2");
    assertThat(config.options())
        .containsEntry("sink", "a https://host:8443/x?***,b http://my_app:80/y?*** batch=5");
    assertThat(config.toString()).doesNotContain("hunter2");
  }
}
