package samples;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import org.jasypt.encryption.StringEncryptor;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import raftkv.client.KvClient;
import raftkv.spring.LiveConfig;
import raftkv.spring.test.AutoConfigureKvCluster;

/** Shares its context with {@link SamplesTest}. */
@SpringBootTest(properties = "jasypt.encryptor.password=only-for-this-test")
@AutoConfigureKvCluster
class JasyptTest {
  @Test
  void aChangeIsDecrypted(
      @Autowired KvClient client, @Autowired LiveConfig config, @Autowired StringEncryptor jasypt) {
    var pool = config.bind(PoolProperties.class);
    client.put("config/app/pool/max-size", "ENC(" + jasypt.encrypt("42") + ")");
    await().atMost(Duration.ofMinutes(1)).until(() -> pool.get().maxSize() == 42);
  }
}
