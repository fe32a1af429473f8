package samples;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import raftkv.client.KvClient;
import raftkv.testing.KvClusterExtension;

/** With the JUnit extension instead of the annotation, two classes can also share a context. */
@SpringBootTest
class SharedContextTest {
  @RegisterExtension static final KvClusterExtension KV = new KvClusterExtension();

  @DynamicPropertySource
  static void cluster(DynamicPropertyRegistry registry) {
    registry.add("raftkv.endpoints", () -> KV.cluster().endpoint(1));
  }

  @Test
  void theContextUsesTheExtensionsCluster(@Autowired KvClient client) {
    client.put("key", getClass().getName());
    assertThat(KV.client().get("key").entry().value().toText()).isEqualTo(getClass().getName());
  }
}

class SecondSharedContextTest extends SharedContextTest {}
